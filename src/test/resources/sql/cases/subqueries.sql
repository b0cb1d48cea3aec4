-- IN and EXISTS. A stream looks up a table as of each record's time, and a table follows the changes of its subquery.
CREATE STREAM sq_orders (id STRING KEY, customer STRING, qty INT) WITH (KAFKA_TOPIC = 'sq_orders', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE TABLE sq_customers (id STRING PRIMARY KEY, city STRING, max_qty INT) WITH (KAFKA_TOPIC = 'sq_customers', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE TABLE sq_shops (name STRING PRIMARY KEY, city STRING) WITH (KAFKA_TOPIC = 'sq_shops', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> sq_customers 1 ana {"city": "Oslo", "max_qty": 1}
> sq_customers 2 bo {"city": "Rome", "max_qty": 3}
> sq_customers 3 cy {"max_qty": 9}
> sq_customers 4 di {"city": "Oslo", "max_qty": 9}
> sq_customers 250 di null
> sq_orders 100 o1 {"customer": "ana", "qty": 2}
> sq_orders 200 o2 {"customer": "di", "qty": 1}
> sq_orders 300 o3 {"customer": "di", "qty": 7}
> sq_orders 400 o4 {"qty": 1}
> sq_orders 500 o5 {"customer": "bo", "qty": 3}
> sq_orders 600 o6 {"customer": "ana", "qty": 1}
CREATE STREAM sq_oslo AS SELECT * FROM sq_orders WHERE customer IN (SELECT id FROM sq_customers WHERE city = 'Oslo');
? SQ_OSLO
< 100 o1 {"CUSTOMER":"ana","QTY":2}
< 200 o2 {"CUSTOMER":"di","QTY":1}
< 600 o6 {"CUSTOMER":"ana","QTY":1}
SELECT id FROM sq_orders o WHERE NOT EXISTS (SELECT * FROM sq_customers WHERE id = o.customer AND qty <= max_qty) OR id = 'o6' EMIT CHANGES;
< ["o1"]
< ["o3"]
< ["o4"]
< ["o6"]
-- An operand that fails matters only in a row for which OR reaches its test.
SELECT id FROM sq_orders WHERE qty = 1 OR IFNULL(SUBSTRING(customer, 1, 9 + 1 / (qty - 1)), '') IN (SELECT id FROM sq_customers) EMIT CHANGES;
< ["o1"]
< ["o2"]
< ["o4"]
< ["o5"]
< ["o6"]
SELECT WINDOWSTART, SUM(qty) FROM sq_orders WINDOW TUMBLING (SIZE 500 MILLISECONDS, GRACE PERIOD 0 SECONDS)
  WHERE customer IN (SELECT id FROM sq_customers) EMIT FINAL;
< [0,3]

-- A one-shot query uses the current rows. Several matches do not repeat a row.
SELECT id FROM sq_orders o WHERE EXISTS (SELECT 1 FROM sq_customers c WHERE c.id = o.customer) ORDER BY id;
< ["o1"]
< ["o5"]
< ["o6"]
SELECT id FROM sq_customers c WHERE EXISTS (SELECT 1 FROM sq_orders WHERE customer = c.id) ORDER BY id;
< ["ana"]
< ["bo"]
SELECT id FROM sq_customers c WHERE NOT EXISTS (SELECT 1 FROM sq_orders WHERE customer = c.id AND qty > 2) ORDER BY id;
< ["ana"]
< ["cy"]

> sq_shops 10 s1 {"city": "Oslo"}
> sq_shops 11 s2 {"city": "Oslo"}
> sq_shops 12 s3 {}
CREATE TABLE sq_served AS SELECT id, city FROM sq_customers WHERE city IN (SELECT city FROM sq_shops);
CREATE TABLE sq_unserved AS SELECT id, max_qty FROM sq_customers c WHERE NOT EXISTS (SELECT * FROM sq_shops WHERE city = c.city);
CREATE TABLE sq_regulars AS SELECT id, city FROM sq_customers WHERE id IN (SELECT customer FROM sq_orders GROUP BY customer HAVING COUNT(*) > 1);
SELECT * FROM sq_served;
~ ["ana","Oslo"]
SELECT * FROM sq_unserved;
~ ["bo",3]
~ ["cy",9]
SELECT * FROM sq_regulars;
~ ["ana","Oslo"]
INSERT INTO sq_shops VALUES ('s1', 'Rome');
SELECT * FROM sq_served;
~ ["ana","Oslo"]
~ ["bo","Rome"]
INSERT INTO sq_shops VALUES ('s2', 'Rome');
SELECT * FROM sq_served;
~ ["bo","Rome"]
SELECT * FROM sq_unserved;
~ ["ana",1]
~ ["cy",9]
