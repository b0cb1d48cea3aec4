CREATE STREAM jn_orders (id STRING KEY, customer STRING, qty INT) WITH (KAFKA_TOPIC = 'jn_orders', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE STREAM jn_payments (id STRING KEY, paid INT) WITH (KAFKA_TOPIC = 'jn_payments', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE STREAM jn_parcels (id STRING KEY, kg INT) WITH (KAFKA_TOPIC = 'jn_parcels', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE TABLE jn_customers (id STRING PRIMARY KEY, city STRING, max_qty BIGINT) WITH (KAFKA_TOPIC = 'jn_customers', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE TABLE jn_cities (name STRING PRIMARY KEY, country STRING) WITH (KAFKA_TOPIC = 'jn_cities', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE TABLE jn_emails (id STRING PRIMARY KEY, email STRING) WITH (KAFKA_TOPIC = 'jn_emails', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> jn_customers 1 ana {"city": "Oslo", "max_qty": 1}
> jn_customers 2 bo {"city": "Rome", "max_qty": 3}
> jn_customers 3 cy {"city": "Oslo", "max_qty": 9}
> jn_customers 4 cy null
> jn_cities 5 Oslo {"country": "NO"}
> jn_emails 6 ana {"email": "a@x"}
> jn_emails 7 di {"email": "d@x"}
> jn_orders 10000 o1 {"customer": "ana", "qty": 2}
> jn_orders 20000 o2 {"customer": "cy", "qty": 1}
> jn_orders 30000 o3 {"customer": "bo", "qty": 3}
> jn_orders 900000 o9 {"customer": "ana", "qty": 1}
> jn_payments 15000 o1 {"paid": 20}
> jn_payments 25001 o2 {"paid": 10}
> jn_payments 29000 o3 {"paid": 30}
> jn_payments 900000 o9 {"paid": 1}
> jn_parcels 19000 o1 {"kg": 7}
> jn_parcels 40000 o3 {"kg": 8}
> jn_parcels 900000 o9 {"kg": 9}

-- A stream and a table. The result has the join key, and * prefixes each column with its alias.
CREATE STREAM jn_enriched AS SELECT * FROM jn_orders o JOIN jn_customers c ON o.customer = c.id AND qty <= max_qty;
? JN_ENRICHED
< 30000 bo {"O_ID":"o3","O_QTY":3,"C_ID":"bo","C_CITY":"Rome","C_MAX_QTY":3}
< 900000 ana {"O_ID":"o9","O_QTY":1,"C_ID":"ana","C_CITY":"Oslo","C_MAX_QTY":1}
SELECT o.id, city, country FROM jn_orders o LEFT JOIN jn_customers c ON customer = c.id LEFT JOIN jn_cities ON city = name EMIT CHANGES;
< ["o1","Oslo","NO"]
< ["o2",null,null]
< ["o3","Rome",null]
< ["o9","Oslo","NO"]
SELECT o.id, c.id FROM jn_orders o JOIN jn_customers c ON qty = max_qty EMIT CHANGES;
< ["o2","ana"]
< ["o3","bo"]
< ["o9","ana"]
SELECT city, WINDOWSTART, SUM(qty) FROM jn_orders JOIN jn_customers c ON customer = c.id
  WINDOW TUMBLING (SIZE 1 MINUTE, GRACE PERIOD 0 SECONDS) GROUP BY city EMIT FINAL;
~ ["Oslo",0,2]
~ ["Rome",0,3]

-- Two streams. Both bounds are inclusive, and the result has the later timestamp.
SELECT o.id, paid, ROWTIME FROM jn_orders o JOIN jn_payments p WITHIN 5 SECONDS ON o.id = p.id EMIT CHANGES;
~ ["o1",20,15000]
~ ["o3",30,30000]
~ ["o9",1,900000]
SELECT o.id, paid FROM jn_orders o LEFT JOIN jn_payments p WITHIN (0 SECONDS, 6 SECONDS) GRACE PERIOD 1 SECOND ON o.id = p.id EMIT CHANGES;
~ ["o1",20]
~ ["o2",10]
~ ["o3",null]
~ ["o9",1]
SELECT ROWKEY, qty, paid FROM jn_orders o FULL JOIN jn_payments p WITHIN 5 SECONDS GRACE PERIOD 1 SECOND ON o.id = p.id EMIT CHANGES;
~ ["o1",2,20]
~ ["o2",1,null]
~ ["o2",null,10]
~ ["o3",3,30]
~ ["o9",1,1]
SELECT o.id, kg, city FROM jn_orders o JOIN jn_payments p WITHIN 5 SECONDS ON o.id = p.id
  JOIN jn_parcels x WITHIN 5 SECONDS ON o.id = x.id JOIN jn_customers c ON customer = c.id EMIT CHANGES;
~ ["o1",7,"Oslo"]
~ ["o9",9,"Oslo"]
SELECT o.id FROM jn_orders o LEFT JOIN jn_payments p WITHIN 5 SECONDS ON o.id = p.id WHERE paid IS NULL;
< ["o2"]

-- Two tables, by their keys and by a foreign key.
CREATE TABLE jn_contacts AS SELECT ROWKEY AS who, city, email FROM jn_customers c FULL OUTER JOIN jn_emails e ON c.id = e.id;
CREATE TABLE jn_located AS SELECT id, country FROM jn_customers LEFT JOIN jn_cities ON city = name;
SELECT * FROM jn_contacts;
~ ["ana","Oslo","a@x"]
~ ["bo","Rome",null]
~ ["di",null,"d@x"]
SELECT ROWKEY, city, email FROM jn_customers c FULL OUTER JOIN jn_emails e ON c.id = e.id;
~ ["ana","Oslo","a@x"]
~ ["bo","Rome",null]
~ ["di",null,"d@x"]
> jn_emails 8 di null
INSERT INTO jn_emails VALUES ('bo', 'b@x');
INSERT INTO jn_cities VALUES ('Rome', 'IT');
INSERT INTO jn_customers (id, city) VALUES ('ana', 'Bern');
SELECT * FROM jn_contacts;
~ ["ana","Bern","a@x"]
~ ["bo","Rome","b@x"]
SELECT * FROM jn_located;
~ ["ana",null]
~ ["bo","IT"]

-- A record is joined with the row as of its time, by the key or by another column. Before the table's first record, it gets the current row.
CREATE TABLE jn_prices (item STRING PRIMARY KEY, price INT) WITH (KAFKA_TOPIC = 'jn_prices', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE STREAM jn_sales (item STRING KEY, paid INT) WITH (KAFKA_TOPIC = 'jn_sales', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> jn_prices 10 tea {"price": 1}
> jn_prices 20 tea {"price": 2}
> jn_prices 30 jam {"price": 1}
> jn_prices 40 tea null
> jn_sales 5 jam {"paid": 1}
> jn_sales 19 tea {"paid": 1}
> jn_sales 20 tea {"paid": 1}
> jn_sales 25 jam {"paid": 2}
> jn_sales 40 tea {"paid": 1}
SELECT COUNT(*) FROM jn_prices;
< [1]
SELECT s.ROWTIME, price FROM jn_sales s LEFT JOIN jn_prices p ON s.item = p.item EMIT CHANGES;
< [5,1]
< [19,1]
< [20,2]
< [25,null]
< [40,null]
SELECT s.ROWTIME, p.item FROM jn_sales s JOIN jn_prices p ON paid = price EMIT CHANGES;
< [5,"jam"]
< [19,"tea"]
< [25,"tea"]
< [40,"jam"]

-- A one-shot query has the same result. A subquery provides the current rows.
SELECT s.ROWTIME, price FROM jn_sales s LEFT JOIN jn_prices p ON s.item = p.item;
~ [5,1]
~ [19,1]
~ [20,2]
~ [25,null]
~ [40,null]
SELECT p.item, COUNT(*) FROM jn_sales s JOIN jn_prices p ON paid = price GROUP BY p.item;
~ ["jam",2]
~ ["tea",2]
SELECT s.ROWTIME, price FROM jn_sales s JOIN (SELECT * FROM jn_prices) p ON s.item = p.item;
~ [5,1]
~ [25,1]

-- Without a grace period, an outer join emits a row without a match at once, and again when it gets one.
CREATE STREAM jn_calls (id STRING KEY, n INT) WITH (KAFKA_TOPIC = 'jn_calls', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE STREAM jn_answers (id STRING KEY, m INT) WITH (KAFKA_TOPIC = 'jn_answers', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE STREAM jn_answered AS SELECT c.id, n, m FROM jn_calls c LEFT JOIN jn_answers a WITHIN 5 SECONDS ON c.id = a.id;
> jn_calls 1000 a {"n": 1}
? JN_ANSWERED
< 1000 a {"N":1,"M":null}
> jn_answers 6001 a {"m": 1}
> jn_answers 6000 a {"m": 2}
? JN_ANSWERED
< 1000 a {"N":1,"M":null}
< 6000 a {"N":1,"M":2}
SELECT o.id, paid, kg FROM jn_orders o LEFT JOIN jn_payments p WITHIN 5 SECONDS ON o.id = p.id
  JOIN jn_parcels x WITHIN 5 SECONDS ON o.id = x.id WHERE paid IS NOT NULL EMIT CHANGES;
~ ["o1",20,7]
~ ["o9",1,9]
