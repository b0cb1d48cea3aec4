-- MATCH_RECOGNIZE has the same rows in each form, also for records that are out of order or have the same time.
CREATE STREAM pt_ticks (name STRING KEY, price DECIMAL(4, 1)) WITH (KAFKA_TOPIC = 'pt_ticks', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> pt_ticks 1000 a {"price": 10}
> pt_ticks 3000 a {"price": 7}
> pt_ticks 2000 a {"price": 8.5}
> pt_ticks 3000 a {"price": 9}
> pt_ticks 3000 b {"price": 5}
> pt_ticks 4000 b {"price": 4}
> pt_ticks 5000 a {"price": 3}
> pt_ticks 6000 a {"price": 2}
> pt_ticks 7000 a {"price": 6}
> pt_ticks 90000 b {"price": 9}
> pt_ticks 200000 z {"price": 0}
SELECT ROWTIME, * FROM pt_ticks MATCH_RECOGNIZE (PARTITION BY name ORDER BY ROWTIME
  MEASURES top.price - LAST(down.price) AS fall, COUNT(down.price) AS steps, COLLECT_LIST(price) AS prices, FIRST(ROWTIME) AS began
  PATTERN (top down+ up) WITHIN 1 MINUTE
  DEFINE down AS price < COALESCE(LAST(down.price, 1), top.price), up AS price > down.price) ORDER BY 1;
< [3000,"a",3.0,2,[10.0,8.5,7.0,9.0],1000]
< [7000,"a",1.0,1,[3.0,2.0,6.0],5000]
CREATE STREAM pt_dips AS SELECT * FROM pt_ticks MATCH_RECOGNIZE (PARTITION BY name ORDER BY ROWTIME
  MEASURES top.price - LAST(down.price) AS fall, COUNT(down.price) AS steps, COLLECT_LIST(price) AS prices, FIRST(ROWTIME) AS began
  ONE ROW PER MATCH AFTER MATCH SKIP PAST LAST ROW PATTERN (top down+ up) WITHIN 1 MINUTE GRACE PERIOD 1 SECOND
  DEFINE down AS price < COALESCE(LAST(down.price, 1), top.price), up AS price > down.price);
SELECT ROWTIME, * FROM pt_dips EMIT CHANGES;
< [3000,"a",3.0,2,[10.0,8.5,7.0,9.0],1000]
< [7000,"a",1.0,1,[3.0,2.0,6.0],5000]
SELECT m.total FROM pt_ticks MATCH_RECOGNIZE (ORDER BY ROWTIME MEASURES SUM(x.price) AS total, COUNT(*) AS n AFTER MATCH SKIP TO NEXT ROW
  PATTERN (x{2}) WITHIN 1 MINUTE GRACE PERIOD 1 SECOND DEFINE x AS SUM(x.price) < 10) m EMIT CHANGES;
< [9.0]
< [7.0]
< [5.0]
< [8.0]
SELECT m.total FROM pt_ticks MATCH_RECOGNIZE (ORDER BY ROWTIME MEASURES SUM(x.price) AS total, COUNT(*) AS n AFTER MATCH SKIP TO NEXT ROW
  PATTERN (x{2}) WITHIN 1 MINUTE DEFINE x AS SUM(x.price) < 10) m;
< [9.0]
< [7.0]
< [5.0]
< [8.0]
