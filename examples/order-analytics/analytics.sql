-- The script "run" defines ${run}, so that each run has its own names.

CREATE TABLE customers_${run} (id STRING PRIMARY KEY, country STRING, since STRING)
  WITH (KAFKA_TOPIC = 'customers-${run}', VALUE_FORMAT = 'JSON', PARTITIONS = 1,
        TIMESTAMP = 'since', TIMESTAMP_FORMAT = 'yyyy-MM-dd HH:mm');

INSERT INTO customers_${run} VALUES
  ('ana', 'Portugal', '2026-01-01 00:00'), ('bo', 'Sweden', '2026-01-01 00:00'), ('cy', 'Portugal', '2026-01-01 00:00');

-- Windows use the time in the column PLACED, not the time at which an order arrives.
CREATE STREAM orders_${run} (customer STRING, amount DECIMAL(9, 2), placed STRING)
  WITH (KAFKA_TOPIC = 'orders-${run}', VALUE_FORMAT = 'JSON', PARTITIONS = 1,
        TIMESTAMP = 'placed', TIMESTAMP_FORMAT = 'yyyy-MM-dd HH:mm');

-- The rows have the old timestamps of the orders, so the default retention would delete them.
CREATE TABLE revenue_${run} WITH (KAFKA_TOPIC = 'revenue-${run}', RETENTION_MS = -1) AS
  SELECT c.country, COUNT(*) AS orders, SUM(o.amount) AS revenue
  FROM orders_${run} o JOIN customers_${run} c ON o.customer = c.id
  WINDOW TUMBLING (SIZE 1 HOUR, GRACE PERIOD 15 MINUTES)
  GROUP BY c.country
  EMIT CHANGES;
