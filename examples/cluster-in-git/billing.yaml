users:
  billing:
    password: ${env:BILLING_PASSWORD}

acls:
  - principal: User:billing
    topic: [orders, customers]
    allow: Read
  - principal: User:billing
    group: billing-
    prefix: true
    allow: Read
  - principal: User:billing
    topic: emails
    allow: Write

quotas:
  - user: billing
    limits:
      consumer_byte_rate: 10485760
