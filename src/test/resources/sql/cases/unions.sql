-- WITH and UNION ALL.
CREATE STREAM un_web (id STRING KEY, amount INT, note INT) WITH (KAFKA_TOPIC = 'un_web', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE STREAM un_shop (id STRING KEY, price DECIMAL(5, 2)) WITH (KAFKA_TOPIC = 'un_shop', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> un_web 1000 a {"amount": 1, "note": "unused"}
> un_web 2000 b {"amount": 2}
> un_shop 1500 a {"price": 0.25}
> un_shop 3000 c {"price": 4}
SELECT id, amount FROM un_web UNION ALL SELECT id, price FROM un_shop ORDER BY amount DESC LIMIT 3;
< ["c",4.00]
< ["b",2.00]
< ["a",1.00]
(SELECT amount FROM un_web ORDER BY amount DESC LIMIT 1) UNION ALL SELECT COUNT(*) FROM un_shop UNION ALL SELECT NULL FROM un_web WHERE id = 'a';
~ [2]
~ [2]
~ [null]
SELECT id, amount, ROWTIME FROM un_web UNION ALL SELECT id, price, ROWTIME FROM un_shop EMIT CHANGES;
~ ["a",1.00,1000]
~ ["b",2.00,2000]
~ ["a",0.25,1500]
~ ["c",4.00,3000]
CREATE STREAM un_all AS SELECT id, amount FROM un_web UNION ALL SELECT id, price FROM un_shop;
SELECT ROWTIME, id, amount FROM un_all ORDER BY 1;
< [1000,"a",1.00]
< [1500,"a",0.25]
< [2000,"b",2.00]
< [3000,"c",4.00]
DESCRIBE un_all;
= "type":"KEY"
CREATE TABLE un_totals AS
  WITH sales AS (SELECT * FROM un_web UNION ALL SELECT id, price, 0 FROM un_shop), large AS (SELECT id, amount FROM sales WHERE amount < 4)
  SELECT id, SUM(amount) AS total FROM large GROUP BY id;
SELECT * FROM un_totals;
~ ["a",1.25]
~ ["b",2.00]
WITH un_web AS (SELECT amount * 2 AS twice FROM un_web) SELECT twice FROM un_web WHERE twice = (WITH m AS (SELECT * FROM un_web) SELECT MAX(twice) FROM m);
< [4]
SELECT WINDOWSTART, SUM(amount) FROM (SELECT amount FROM un_web UNION ALL SELECT price FROM un_shop)
  WINDOW TUMBLING (SIZE 2 SECONDS, GRACE PERIOD 0 SECONDS) EMIT FINAL;
< [0,1.25]
