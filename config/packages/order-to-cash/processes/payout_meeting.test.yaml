process: payout_meeting

cases:
  - name: a line is told the payouts of its days, the latest first, whenever they are known
    steps:
      - {when: meeting.received, from: payment/L1, data: {date: 2027-01-13}, then: {calls: {tell: {to: payment/L1, data: {payouts: []}}}}}
      - run: true
      - {when: meeting.paid, from: payout/old, data: {date: 2027-01-01, until: 2027-01-08}, then: {calls: {}}}
      - {when: meeting.paid, from: payout/b, data: {date: 2027-01-12, until: 2027-01-19}, then: {calls: {tell: {data: {payouts: [b]}}}}}
      - run: true
      - {when: meeting.paid, from: payout/a, data: {date: 2027-01-07, until: 2027-01-14}, then: {calls: {tell: {data: {payouts: [b, a]}}}}}
      - run: true
      - {when: meeting.paid, from: payout/c, data: {date: 2027-01-14, until: 2027-01-21}, then: {calls: {tell: {data: {payouts: [b, a, c]}}}}}
