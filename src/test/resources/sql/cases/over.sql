-- OVER has the same rows in each form. A continuous query emits a row when the grace period has passed.
CREATE STREAM ov_pay (id STRING KEY, v INT) WITH (KAFKA_TOPIC = 'ov_pay', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> ov_pay 1000 a {"v": 1}
> ov_pay 3000 a {"v": 4}
> ov_pay 2000 a {"v": 2}
> ov_pay 3000 b {}
> ov_pay 3000 a {"v": 8}
> ov_pay 9000 a {"v": 16}
> ov_pay 20000 z {"v": 0}
SELECT id, v, SUM(v) OVER (PARTITION BY id ORDER BY ROWTIME), SUM(v) OVER (PARTITION BY id ORDER BY ROWTIME ROWS 1 PRECEDING),
  MIN(v) OVER (PARTITION BY id ORDER BY ROWTIME RANGE BETWEEN 1 SECOND PRECEDING AND CURRENT ROW), LAG(v) OVER (PARTITION BY id ORDER BY ROWTIME),
  ROW_NUMBER() OVER (PARTITION BY id ORDER BY ROWTIME) FROM ov_pay WHERE id <> 'z' ORDER BY id, v;
< ["a",1,1,1,1,null,1]
< ["a",2,3,3,1,1,2]
< ["a",4,15,6,2,2,3]
< ["a",8,15,12,2,4,4]
< ["a",16,31,24,16,8,5]
< ["b",null,0,0,null,null,1]
CREATE STREAM ov_all AS SELECT id, v, SUM(v) OVER (PARTITION BY id ORDER BY ROWTIME GRACE PERIOD 1 SECOND) AS total,
  SUM(v) OVER (PARTITION BY id ORDER BY ROWTIME ROWS 1 PRECEDING GRACE PERIOD 1 SECOND) AS pair,
  MIN(v) OVER (PARTITION BY id ORDER BY ROWTIME RANGE 1 SECOND PRECEDING GRACE PERIOD 1 SECOND) AS least,
  LAG(v) OVER (PARTITION BY id ORDER BY ROWTIME GRACE PERIOD 1 SECOND) AS previous,
  ROW_NUMBER() OVER (PARTITION BY id ORDER BY ROWTIME GRACE PERIOD 1 SECOND) AS n FROM ov_pay;
SELECT * FROM ov_all EMIT CHANGES;
~ ["a",1,1,1,1,null,1]
~ ["a",2,3,3,1,1,2]
~ ["a",4,15,6,2,2,3]
~ ["a",8,15,12,2,4,4]
~ ["a",16,31,24,16,8,5]
~ ["b",null,0,0,null,null,1]
SELECT v, AVG(v) OVER (PARTITION BY id), COUNT(DISTINCT id) OVER (), COLLECT_LIST(v) OVER (ORDER BY v DESC ROWS 1 PRECEDING) FROM ov_pay WHERE v > 4 ORDER BY v;
< [8,12.0,1,[16,8]]
< [16,12.0,1,[16]]
-- The first record of each key, as a stream.
SELECT ROWTIME, id FROM (SELECT id, ROW_NUMBER() OVER (PARTITION BY id ORDER BY ROWTIME GRACE PERIOD 1 SECOND) AS n FROM ov_pay) WHERE n = 1 EMIT CHANGES;
< [1000,"a"]
< [3000,"b"]
SELECT v, COLLECT_LIST(v) OVER (ORDER BY ROWTIME ROWS UNBOUNDED PRECEDING GRACE PERIOD 1 SECOND) FROM ov_pay EMIT CHANGES LIMIT 3;
< [1,[1]]
< [2,[1,2]]
< [4,[1,2,4]]
SELECT SUM(v) OVER (ORDER BY ROWTIME GRACE PERIOD 0 SECONDS) FROM ov_pay;
! Skipped 1 late record
-- The largest step of each key. A ranking can follow another OVER.
SELECT id, step FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY id ORDER BY step DESC) AS n
  FROM (SELECT id, v - LAG(v) OVER (PARTITION BY id ORDER BY ROWTIME) AS step FROM ov_pay)) WHERE n = 1 AND step > 0;
< ["a",8]
SELECT id, step FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY id ORDER BY step DESC) AS n
  FROM (SELECT id, v - LAG(v) OVER (PARTITION BY id ORDER BY ROWTIME GRACE PERIOD 1 SECOND) AS step FROM ov_pay)) WHERE n = 1 AND step > 4 EMIT CHANGES;
< ["a",8]
-- Rows that rank equally have one RANK, and LEAD is the inverse of LAG also among them.
SELECT v, RANK() OVER (ORDER BY ROWTIME), DENSE_RANK() OVER (ORDER BY ROWTIME), LAG(v) OVER (ORDER BY ROWTIME), LEAD(v) OVER (ORDER BY ROWTIME),
  LEAD(v, 2) OVER (ORDER BY v DESC) FROM ov_pay WHERE id <> 'z' ORDER BY ROWTIME, ROWOFFSET;
< [1,1,1,null,2,null]
< [2,2,2,1,4,null]
< [4,3,3,2,null,1]
< [null,3,3,4,8,null]
< [8,3,3,null,16,2]
< [16,6,4,8,null,4]
SELECT v, RANK() OVER (ORDER BY ROWTIME GRACE PERIOD 1 SECOND), DENSE_RANK() OVER (ORDER BY ROWTIME GRACE PERIOD 1 SECOND) FROM ov_pay EMIT CHANGES;
< [1,1,1]
< [2,2,2]
< [4,3,3]
< [null,3,3]
< [8,3,3]
< [16,6,4]
