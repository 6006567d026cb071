source: bills

cases:
  - name: rows as a spreadsheet saves them, and what could be misread
    file: bills.csv
    text: |
      ID;Supplier;Number;Date;Currency;Net;Tax Rate;Total;Order;SKU;Quantity;Account;Credits
      B1;S1;0042;1.3.2027;EUR;1000,50;19%;1190,60;;;;4210;
      B2;S1;G-1;2027-03-01;EUR;-5;0;-5;P1;BOLT;-5;;B1
      B3;S1;R-1;2027-03-01;EUR;1.200;0;1.200;;;;4210;
      B4;S1;G-2;2027-03-01;EUR;-5;0;-5;P1;BOLT;5;;B1
      B5;S1;#REF!;2027-03-01;EUR;5;0;5;;;;4210;
    then:
      - to: bill/B1
        data:
          bill: {supplier: S1, number: "0042", date: "2027-03-01", total: {amount: 1190.60, currency: EUR}, withdrawn: false,
                 lines: [{description: "0042", quantity: 1, net: {amount: 1000.50, currency: EUR}, tax_rate: 19, account: "4210"}]}
      - {to: bill/B2}
      - {quarantined: without a separator of thousands}
      - {quarantined: with the sign of}
      - {quarantined: is a spreadsheet's error}
