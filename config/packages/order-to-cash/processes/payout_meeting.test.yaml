process: payout_meeting

cases:
  - name: a line is told the payouts of its days, the latest first, whenever they are known
    steps:
      - {when: meeting.received, from: payment/L1, data: {date: 2027-01-13, digits: ""}, then: {calls: {tell: {to: payment/L1, data: {payouts: []}}}}}
      - run: true
      - {when: meeting.paid, from: payout/old, data: {date: 2027-01-01, until: 2027-01-08, digits: ""}, then: {calls: {}}}
      - {when: meeting.paid, from: payout/b, data: {date: 2027-01-12, until: 2027-01-19, digits: ""}, then: {calls: {tell: {data: {payouts: [b]}}}}}
      - run: true
      - {when: meeting.paid, from: payout/a, data: {date: 2027-01-07, until: 2027-01-14, digits: ""}, then: {calls: {tell: {data: {payouts: [b, a]}}}}}
      - run: true
      - {when: meeting.paid, from: payout/c, data: {date: 2027-01-14, until: 2027-01-21, digits: ""}, then: {calls: {tell: {data: {payouts: [b, a, c]}}}}}

  - name: of equal payouts, a line takes only the one that its text names
    steps:
      - {when: meeting.paid, from: payout/a, data: {date: 2027-01-12, until: 2027-02-16, digits: "7654321270104"}}
      - {when: meeting.received, from: payment/L1, data: {date: 2027-01-13, digits: "137654321270105"}, then: {calls: {tell: {data: {payouts: []}}}}}
      - run: true
      - when: meeting.paid
        from: payout/b
        data: {date: 2027-01-11, until: 2027-02-15, digits: "7654321270105"}
        then: {calls: {tell: {data: {payouts: [b]}}}}
