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
-- Two tables can have the same key, so the number of the SELECT is a part of the result's key.
CREATE TABLE un_east (id STRING PRIMARY KEY, stock INT) WITH (KAFKA_TOPIC = 'un_east', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE TABLE un_west (item STRING PRIMARY KEY, stock BIGINT) WITH (KAFKA_TOPIC = 'un_west', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> un_east 1 a {"stock": 1}
> un_east 2 b {"stock": 2}
> un_west 3 a {"stock": 10}
> un_west 4 b {"stock": 20}
> un_east 5 a {"stock": 3}
> un_west 6 b null
CREATE TABLE un_both AS SELECT * FROM un_east UNION ALL SELECT * FROM un_west;
SELECT id, ROWBRANCH, stock FROM un_both;
~ ["a",1,3]
~ ["b",1,2]
~ ["a",2,10]
CREATE TABLE un_unnamed AS SELECT stock FROM un_east UNION ALL SELECT stock FROM un_west;
SELECT id, stock FROM un_unnamed;
~ ["a",3]
~ ["b",2]
~ ["a",10]
CREATE TABLE un_stock AS
  SELECT id, SUM(stock) AS stock FROM (SELECT * FROM un_east UNION ALL SELECT * FROM un_west UNION ALL SELECT id, COUNT(*) FROM un_shop GROUP BY id) GROUP BY id;
SELECT * FROM un_stock;
~ ["a",14]
~ ["b",2]
~ ["c",1]
