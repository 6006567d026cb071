source: camt

cases:
  - name: only what is booked counts, and money that leaves only if it is a return
    body: |
      <Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.02"><BkToCstmrStmt><Stmt>
        <Id>7</Id><Acct><Id><IBAN>DE89370400440532013000</IBAN></Id></Acct>
        <Bal><Tp><CdOrPrtry><Cd>OPBD</Cd></CdOrPrtry></Tp><Amt Ccy="EUR">0.00</Amt><CdtDbtInd>CRDT</CdtDbtInd></Bal>
        <Bal><Tp><CdOrPrtry><Cd>CLBD</Cd></CdOrPrtry></Tp><Amt Ccy="EUR">90.09</Amt><CdtDbtInd>CRDT</CdtDbtInd></Bal>
        <Ntry><Amt Ccy="EUR">98.09</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts><BookgDt><Dt>2026-12-23</Dt></BookgDt><NtryDtls>
          <TxDtls><RltdPties><Dbtr><Nm>Stripe</Nm></Dbtr></RltdPties><RmtInf><Ustrd>PAYOUT</Ustrd></RmtInf></TxDtls>
        </NtryDtls></Ntry>
        <Ntry><Amt Ccy="EUR">1.00</Amt><CdtDbtInd>DBIT</CdtDbtInd><Sts>BOOK</Sts><BookgDt><Dt>2026-12-23</Dt></BookgDt></Ntry>
        <Ntry><Amt Ccy="EUR">2.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>PDNG</Sts><BookgDt><Dt>2026-12-23</Dt></BookgDt></Ntry>
        <Ntry><Amt Ccy="EUR">7.00</Amt><CdtDbtInd>DBIT</CdtDbtInd><Sts>BOOK</Sts><BookgDt><Dt>2026-12-23</Dt></BookgDt><NtryDtls>
          <TxDtls><RmtInf><Ustrd>INV771</Ustrd></RmtInf><RtrInf><AddtlInf>Account closed</AddtlInf></RtrInf></TxDtls>
        </NtryDtls></Ntry>
      </Stmt></BkToCstmrStmt></Document>
    then:
      - {event: payment.received, data: {payer: Stripe, amount: {amount: 98.09, currency: EUR}, date: "2026-12-23", payout: true}}
      - {event: payment.received, data: {amount: {amount: -7.00, currency: EUR}, text: INV771 Account closed, invoices: [INV771]}}
  - name: the text comes from every place of an entry
    body: |
      <Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.08"><BkToCstmrStmt><Stmt>
        <Id>8</Id><Acct><Id><IBAN>DE89370400440532013000</IBAN></Id></Acct>
        <Bal><Tp><CdOrPrtry><Cd>OPBD</Cd></CdOrPrtry></Tp><Amt Ccy="EUR">0.00</Amt><CdtDbtInd>CRDT</CdtDbtInd></Bal>
        <Bal><Tp><CdOrPrtry><Cd>CLBD</Cd></CdOrPrtry></Tp><Amt Ccy="EUR">13.00</Amt><CdtDbtInd>CRDT</CdtDbtInd></Bal>
        <Ntry><Amt Ccy="EUR">13.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts><Cd>BOOK</Cd></Sts><BookgDt><Dt>2026-12-23</Dt></BookgDt><NtryDtls>
          <TxDtls><Refs><EndToEndId>OURS9</EndToEndId></Refs><RmtInf><Ustrd>INV4</Ustrd><Strd>
            <RfrdDocInf><Nb>INV1</Nb></RfrdDocInf><RfrdDocInf><Nb>INV2</Nb></RfrdDocInf><CdtrRefInf><Ref>0014</Ref></CdtrRefInf><AddtlRmtInf>INV3</AddtlRmtInf>
          </Strd></RmtInf><AddtlTxInf>INV5</AddtlTxInf></TxDtls>
        </NtryDtls><AddtlNtryInf>INV6</AddtlNtryInf></Ntry>
      </Stmt></BkToCstmrStmt></Document>
    then:
      - {event: payment.received, data: {text: 0014 INV1 INV2 INV3 INV4 INV5 OURS9 INV6, invoices: [INV1, INV2, INV3, INV4, INV5, INV6]}}
  - name: an entry with several transfers is divided only if they add up
    body: |
      <Document><BkToCstmrStmt><Stmt><Id>9</Id><Acct><Id><IBAN>DE89370400440532013000</IBAN></Id></Acct>
        <Bal><Tp><CdOrPrtry><Cd>OPBD</Cd></CdOrPrtry></Tp><Amt Ccy="EUR">0.00</Amt><CdtDbtInd>CRDT</CdtDbtInd></Bal>
        <Bal><Tp><CdOrPrtry><Cd>CLBD</Cd></CdOrPrtry></Tp><Amt Ccy="EUR">39.50</Amt><CdtDbtInd>CRDT</CdtDbtInd></Bal>
        <Ntry><Amt Ccy="EUR">20.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts><BookgDt><Dt>2026-12-23</Dt></BookgDt><NtryDtls>
          <TxDtls><Amt Ccy="EUR">12.00</Amt><RmtInf><Ustrd>INV1</Ustrd></RmtInf></TxDtls>
          <TxDtls><Amt Ccy="EUR">8.00</Amt><RmtInf><Ustrd>INV2</Ustrd></RmtInf></TxDtls>
        </NtryDtls><AddtlNtryInf>BATCH7</AddtlNtryInf></Ntry>
        <Ntry><Amt Ccy="EUR">19.50</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts><BookgDt><Dt>2026-12-23</Dt></BookgDt><NtryDtls>
          <TxDtls><Amt Ccy="EUR">10.00</Amt><RmtInf><Ustrd>INV3</Ustrd></RmtInf></TxDtls>
          <TxDtls><Amt Ccy="EUR">10.00</Amt><RmtInf><Ustrd>INV4</Ustrd></RmtInf></TxDtls>
        </NtryDtls></Ntry>
      </Stmt></BkToCstmrStmt></Document>
    then:
      - {event: payment.received, data: {amount: {amount: 12.00, currency: EUR}, text: INV1 BATCH7, invoices: [INV1]}}
      - {event: payment.received, data: {amount: {amount: 8.00, currency: EUR}, invoices: [INV2]}}
      - {event: payment.received, data: {amount: {amount: 19.50, currency: EUR}, text: INV3 INV4, invoices: []}}
  - name: a statement that is a cent off is kept for a person
    body: |
      <Document><BkToCstmrStmt><Stmt><Id>10</Id><Acct><Id><IBAN>DE89370400440532013000</IBAN></Id></Acct>
        <Bal><Tp><CdOrPrtry><Cd>OPBD</Cd></CdOrPrtry></Tp><Amt Ccy="EUR">0.00</Amt><CdtDbtInd>CRDT</CdtDbtInd></Bal>
        <Bal><Tp><CdOrPrtry><Cd>CLBD</Cd></CdOrPrtry></Tp><Amt Ccy="EUR">119.01</Amt><CdtDbtInd>CRDT</CdtDbtInd></Bal>
        <Ntry><Amt Ccy="EUR">119.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts><BookgDt><Dt>2026-12-23</Dt></BookgDt></Ntry>
      </Stmt></BkToCstmrStmt></Document>
    quarantined: must add up to the closing balance
  - name: each of several documents is an invoice
    body: |
      <?xml version="1.0" encoding="UTF-8"?>
      <Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.08"><BkToCstmrStmt>
      <GrpHdr><MsgId>several-documents</MsgId><CreDtTm>2026-03-02T20:00:00+01:00</CreDtTm></GrpHdr>
      <Stmt><Id>several-documents</Id><Acct><Id><IBAN>CH0200000001000000001</IBAN></Id></Acct>
      <Bal><Tp><CdOrPrtry><Cd>OPBD</Cd></CdOrPrtry></Tp><Amt Ccy="EUR">0.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Dt><Dt>2026-03-02</Dt></Dt></Bal>
      <Bal><Tp><CdOrPrtry><Cd>CLBD</Cd></CdOrPrtry></Tp><Amt Ccy="EUR">13.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Dt><Dt>2026-03-02</Dt></Dt></Bal>
      <Ntry><Amt Ccy="EUR">13.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts><Cd>BOOK</Cd></Sts><BookgDt><Dt>2026-03-02</Dt></BookgDt><AcctSvcrRef>R-several-documents</AcctSvcrRef>
      <NtryDtls><TxDtls><Amt Ccy="EUR">13.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><RltdPties><Dbtr><Pty><Nm>Acme</Nm></Pty></Dbtr></RltdPties>
        <RmtInf><Strd><RfrdDocInf><Tp><CdOrPrtry><Cd>CINV</Cd></CdOrPrtry></Tp><Nb>INV131</Nb></RfrdDocInf><RfrdDocInf><Tp><CdOrPrtry><Cd>CINV</Cd></CdOrPrtry></Tp><Nb>INV132</Nb></RfrdDocInf></Strd></RmtInf></TxDtls></NtryDtls>
      </Ntry></Stmt></BkToCstmrStmt></Document>
    then:
      - {event: payment.received, data: {invoices: [INV131, INV132]}}
  - name: the text beside a structured reference is read and shown
    body: |
      <?xml version="1.0" encoding="UTF-8"?>
      <Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.08"><BkToCstmrStmt>
      <GrpHdr><MsgId>additional-text</MsgId><CreDtTm>2026-03-02T20:00:00+01:00</CreDtTm></GrpHdr>
      <Stmt><Id>additional-text</Id><Acct><Id><IBAN>CH0200000001000000001</IBAN></Id></Acct>
      <Bal><Tp><CdOrPrtry><Cd>OPBD</Cd></CdOrPrtry></Tp><Amt Ccy="EUR">0.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Dt><Dt>2026-03-02</Dt></Dt></Bal>
      <Bal><Tp><CdOrPrtry><Cd>CLBD</Cd></CdOrPrtry></Tp><Amt Ccy="EUR">14.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Dt><Dt>2026-03-02</Dt></Dt></Bal>
      <Ntry><Amt Ccy="EUR">14.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts><Cd>BOOK</Cd></Sts><BookgDt><Dt>2026-03-02</Dt></BookgDt><AcctSvcrRef>R-additional-text</AcctSvcrRef>
      <NtryDtls><TxDtls><Amt Ccy="EUR">14.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><RltdPties><Dbtr><Pty><Nm>Acme</Nm></Pty></Dbtr></RltdPties>
        <RmtInf><Strd><CdtrRefInf><Tp><CdOrPrtry><Cd>SCOR</Cd></CdOrPrtry></Tp><Ref>000000000000000000000000014</Ref></CdtrRefInf><AddtlRmtInf>INV14</AddtlRmtInf></Strd></RmtInf></TxDtls></NtryDtls>
      </Ntry></Stmt></BkToCstmrStmt></Document>
    then:
      - {event: payment.received, data: {text: 000000000000000000000000014 INV14, invoices: [INV14]}}
  - name: a notification has entries too
    body: |
      <?xml version="1.0" encoding="UTF-8"?>
      <Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.054.001.02"><BkToCstmrDbtCdtNtfctn>
      <GrpHdr><MsgId>M1</MsgId><CreDtTm>2026-12-23T20:00:00</CreDtTm></GrpHdr>
      <Ntfctn><Id>S1</Id><CreDtTm>2026-12-23T20:00:00</CreDtTm><Acct><Id><Othr><Id>1</Id></Othr></Id></Acct>
      <Ntry><Amt Ccy="EUR">10.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts><BookgDt><Dt>2026-12-23</Dt></BookgDt><AcctSvcrRef>R1</AcctSvcrRef><BkTxCd/>
        <NtryDtls><TxDtls><RltdPties><Dbtr><Nm>Acme</Nm></Dbtr></RltdPties><RmtInf><Ustrd>INV771</Ustrd></RmtInf></TxDtls></NtryDtls></Ntry>
      </Ntfctn></BkToCstmrDbtCdtNtfctn></Document>
    then:
      - {event: payment.received, data: {payer: Acme, amount: {amount: 10.00, currency: EUR}, invoices: [INV771]}}
  - name: amounts for each invoice hold beside one that is withheld, repeated or unknown, and beside a credit note
    body: |
      <Document><BkToCstmrDbtCdtNtfctn><Ntfctn><Id>9</Id><Acct><Id><IBAN>DE89370400440532013000</IBAN></Id></Acct>
        <Ntry><Amt Ccy="EUR">124.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts><BookgDt><Dt>2026-12-23</Dt></BookgDt><NtryDtls><TxDtls><RmtInf>
          <Strd><RfrdDocInf><Nb>INV3</Nb></RfrdDocInf><RfrdDocAmt><RmtdAmt Ccy="EUR">0.00</RmtdAmt></RfrdDocAmt></Strd>
          <Strd><RfrdDocInf><Nb>INV1</Nb></RfrdDocInf><RfrdDocAmt><RmtdAmt Ccy="EUR">10.00</RmtdAmt></RfrdDocAmt></Strd>
          <Strd><RfrdDocInf><Nb>INV2</Nb></RfrdDocInf><RfrdDocAmt><RmtdAmt Ccy="EUR">100.00</RmtdAmt></RfrdDocAmt></Strd>
          <Strd><RfrdDocInf><Nb>inv1</Nb></RfrdDocInf><RfrdDocAmt><RmtdAmt Ccy="EUR">9.00</RmtdAmt></RfrdDocAmt></Strd>
          <Strd><RfrdDocInf><Nb>4711</Nb></RfrdDocInf><RfrdDocAmt><RmtdAmt Ccy="EUR">5.00</RmtdAmt></RfrdDocAmt></Strd>
        </RmtInf></TxDtls></NtryDtls></Ntry>
        <Ntry><Amt Ccy="EUR">110.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts><BookgDt><Dt>2026-12-23</Dt></BookgDt><NtryDtls><TxDtls><RmtInf>
          <Strd><RfrdDocInf><Nb>INV1</Nb></RfrdDocInf><RfrdDocAmt><RmtdAmt Ccy="EUR">19.00</RmtdAmt></RfrdDocAmt></Strd>
          <Strd><RfrdDocInf><Tp><CdOrPrtry><Cd>CREN</Cd></CdOrPrtry></Tp><Nb>CN1</Nb></RfrdDocInf><RfrdDocAmt><RmtdAmt Ccy="EUR">9.00</RmtdAmt></RfrdDocAmt></Strd>
          <Strd><RfrdDocInf><Nb>INV2</Nb></RfrdDocInf><RfrdDocAmt><RmtdAmt Ccy="EUR">100.00</RmtdAmt></RfrdDocAmt></Strd>
        </RmtInf></TxDtls></NtryDtls></Ntry>
        <Ntry><Amt Ccy="EUR">50.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts><BookgDt><Dt>2026-12-23</Dt></BookgDt><NtryDtls><TxDtls><RmtInf>
          <Ustrd>INV1 INV2</Ustrd>
          <Strd><RfrdDocInf><Nb>4711</Nb></RfrdDocInf><RfrdDocAmt><RmtdAmt Ccy="EUR">50.00</RmtdAmt></RfrdDocAmt></Strd>
        </RmtInf></TxDtls></NtryDtls></Ntry>
      </Ntfctn></BkToCstmrDbtCdtNtfctn></Document>
    then:
      - {event: payment.received, data: {shares: [{number: INV1, amount: 19.00}, {number: INV2, amount: 100.00}, {number: "4711", amount: 5.00}]}}
      - {event: payment.received, data: {shares: [{number: INV1, amount: 19.00}, {number: INV2, amount: 100.00}]}}
      - {event: payment.received, data: {invoices: [INV1, INV2], shares: null}}
  - name: an invoice without an amount does not take what is stated for the next
    body: |
      <Document><BkToCstmrDbtCdtNtfctn><Ntfctn><Id>9</Id><Acct><Id><IBAN>DE89370400440532013000</IBAN></Id></Acct>
        <Ntry><Amt Ccy="EUR">100.00</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts><BookgDt><Dt>2026-12-23</Dt></BookgDt><NtryDtls><TxDtls><RmtInf>
          <Strd><RfrdDocInf><Nb>INV1</Nb></RfrdDocInf></Strd>
          <Strd><RfrdDocInf><Nb>INV2</Nb></RfrdDocInf><RfrdDocAmt><RmtdAmt Ccy="EUR">100.00</RmtdAmt></RfrdDocAmt></Strd>
        </RmtInf></TxDtls></NtryDtls></Ntry>
      </Ntfctn></BkToCstmrDbtCdtNtfctn></Document>
    then:
      - {event: payment.received, data: {shares: [{number: INV2, amount: 100.00}]}}
