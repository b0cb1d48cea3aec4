-- CREATE STREAM, INSERT VALUES, keys, timestamps and stateless queries.
CREATE STREAM st_orders (id STRING KEY, customer STRING, qty INT, price DECIMAL(6, 2), note STRING)
  WITH (KAFKA_TOPIC = 'st_orders', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
INSERT INTO st_orders (ROWTIME, id, customer, qty, price, note) VALUES (1000, 'o1', 'ana', 1 + 1, 1.5, '7');
> st_orders 2000 o2 {"customer": "bo", "Qty": 0, "price": 10, "note": "rush"}
> st_orders 3000 o3 {"customer": "ana", "qty": 5}
? st_orders
< 1000 o1 {"CUSTOMER":"ana","QTY":2,"PRICE":1.50,"NOTE":"7"}
< 2000 o2 {"customer": "bo", "Qty": 0, "price": 10, "note": "rush"}
< 3000 o3 {"customer": "ana", "qty": 5}

-- Push queries, LIMIT, CASE, LIKE, != and + on strings.
SET 'auto.offset.reset' = 'earliest';
SET 'cache.max.bytes.buffering' = '0';
SELECT id, customer + '!', CASE WHEN qty > 2 THEN 'large' ELSE 'small' END, ROWTIME, ROWOFFSET
  FROM st_orders WHERE customer LIKE 'a%' AND qty != 3 EMIT CHANGES LIMIT 2;
< ["o1","ana!","small",1000,0]
< ["o3","ana!","large",3000,2]

-- An error rejects its record in a continuous query, and fails a one-shot query.
SELECT id, 10 / qty FROM st_orders EMIT CHANGES;
< ["o1",5]
< ["o3",2]
SELECT id FROM st_orders WHERE 10 / qty > 0;
! / by zero

-- A tolerated error makes its column NULL and fails a filter, but the query continues. CONCAT and GREATEST ignore NULL.
SET 'errors.tolerance' = 'all';
SELECT id, 10 / qty, CAST(note AS INT), CONCAT(customer, note), GREATEST(price, qty) FROM st_orders EMIT CHANGES;
< ["o1",5,7,"ana7",2.00]
< ["o2",null,null,"borush",10.00]
< ["o3",2,null,"ana",5.00]
SELECT id FROM st_orders WHERE 10 / qty > 0;
~ ["o1"]
~ ["o3"]
SET 'errors.tolerance' = 'none';

-- The key and the timestamp of a record are propagated.
CREATE STREAM st_totals AS SELECT id, AS_VALUE(id) AS copy, qty * price AS total FROM st_orders WHERE qty > 0 EMIT CHANGES;
? ST_TOTALS
< 1000 o1 {"COPY":"o1","TOTAL":3.00}
< 3000 o3 {"COPY":"o3","TOTAL":null}
CREATE STREAM st_by_customer WITH (KAFKA_TOPIC = 'st_by_customer') AS SELECT id, customer FROM st_orders PARTITION BY customer;
? st_by_customer
< 1000 ana {"ID":"o1"}
< 2000 bo {"ID":"o2"}
< 3000 ana {"ID":"o3"}

-- INSERT ... SELECT, TERMINATE and DEFINE.
CREATE STREAM st_all (id STRING KEY, qty BIGINT) WITH (KAFKA_TOPIC = 'st_all', PARTITIONS = 1, VALUE_FORMAT = 'DELIMITED');
DEFINE who = 'bo';
INSERT INTO st_all WITH (QUERY_ID = 'ST_COPY') SELECT qty, id FROM st_orders WHERE customer = '${who}';
? st_all
< 2000 o2 0
SHOW QUERIES;
= ST_COPY
TERMINATE ST_COPY;
PRINT st_all FROM BEGINNING LIMIT 1;
< ["1970-01-01T00:00:02.000",0,0,"o2","0"]

-- Event time from a column, and the functions whose names Flink uses with other units.
CREATE STREAM st_visits (page STRING, at STRING)
  WITH (KAFKA_TOPIC = 'st_visits', PARTITIONS = 1, VALUE_FORMAT = 'JSON', TIMESTAMP = 'at', TIMESTAMP_FORMAT = 'yyyy-MM-dd HH:mm');
> st_visits 1 null {"page": "old", "at": "1970-01-01 00:01"}
> st_visits 2 null {"page": "invalid", "at": "soon"}
> st_visits 3 null {"page": "new", "at": "1970-01-02 00:00"}
SELECT page, ROWTIME, FROM_UNIXTIME(ROWTIME), CONVERT_TZ(FROM_UNIXTIME(ROWTIME), 'UTC', 'Asia/Tokyo'),
    TIMESTAMPTOSTRING(ROWTIME, 'd MMM'), CAST(FROM_UNIXTIME(ROWTIME + 1500) AS TIME), MASK(page), ROUND(GEO_DISTANCE(0, 0, 0, 1))
  FROM st_visits WHERE ROWTIME > '1970-01-01T12:00' EMIT CHANGES;
< ["new",86400000,"1970-01-02T00:00:00.000","1970-01-02T09:00:00.000","2 Jan","00:00:01.500","xxx",111]
CREATE STREAM st_later WITH (TIMESTAMP = 'due') AS SELECT page, UNIX_TIMESTAMP(PARSE_TIMESTAMP(at, 'yyyy-MM-dd HH:mm')) + 1 AS due FROM st_visits;
? ST_LATER
< 60001 null {"PAGE":"old","DUE":60001}
< 86400001 null {"PAGE":"new","DUE":86400001}

-- OR REPLACE continues a stateless query from its offsets.
CREATE OR REPLACE STREAM st_totals AS SELECT id, AS_VALUE(id) AS copy, qty * price AS total FROM st_orders WHERE qty = 0;
> st_orders 4000 o4 {"qty": 0, "price": 1}
SELECT id FROM st_totals EMIT CHANGES;
< ["o1"]
< ["o3"]
< ["o4"]

SHOW STREAMS;
= ST_VISITS
DESCRIBE st_orders;
= CUSTOMER
CREATE SINK CONNECTOR st_sink WITH ('connector.class' = 'x');
! bin/milena connect
ASSERT TOPIC st_orders;
! ASSERT is not supported

-- With 'latest', a query ignores the existing records. DROP keeps the topic unless DELETE TOPIC follows.
SET 'auto.offset.reset' = 'latest';
CREATE STREAM st_recent AS SELECT id, qty FROM st_orders;
> st_orders 5000 o5 {"qty": 7}
? ST_RECENT
< 5000 o5 {"QTY":7}
DROP STREAM st_orders;
! TERMINATE these queries first
DROP STREAM st_recent;
SELECT ROWKEY, QTY FROM st_recent;
< ["o5",7]
