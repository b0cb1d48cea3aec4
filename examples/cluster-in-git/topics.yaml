topics:
  orders:
    partitions: 6
    config:
      retention.ms: 30d
  customers:
    partitions: 3
    config:
      cleanup.policy: compact
  emails:

schemas:
  orders-value:
    file: schemas/order.avsc
    compatibility: FULL

groups:
  # A queue, whose workers take the jobs in the topic emails.
  mailer:
    config:
      share.delivery.count.limit: 8
      share.retry.backoff.ms: 5s
