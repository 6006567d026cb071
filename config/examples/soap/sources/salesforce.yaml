# Outbound messages of Salesforce: SOAP, up to 100 records in one request. The address that it calls carries the token:
# https://hooks.acme.example/hooks/salesforce?token=…

source: salesforce
title: Salesforce
owner: {team: sales-operations, escalate: "#sales-ops"}
preset: salesforce-outbound
secrets:
  - {id: current, ref: "env:SALESFORCE_TOKEN"}
intake: 256 MiB
others: ignore                 # one workflow sends several kinds of records, and only opportunities are needed

messages:
  Opportunity:
    send:
      - event: opportunity.won
        to: {process: invoice, key: "body.sObject.OrderNumber__c"}
        when: "body.sObject.StageName == 'Closed Won'"
        map: {customer: "body.sObject.AccountId", total: "dec(body.sObject.Amount)", currency: "body.sObject.CurrencyIsoCode"}
