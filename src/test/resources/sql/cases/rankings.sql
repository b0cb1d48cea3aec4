-- Top-N and deduplication with ROW_NUMBER.
CREATE STREAM rk_bids (item STRING, who STRING, price INT) WITH (KAFKA_TOPIC = 'rk_bids', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> rk_bids 1 null {"item": "x", "who": "ana", "price": 10}
> rk_bids 2 null {"item": "x", "who": "bo", "price": 30}
> rk_bids 2 null {"item": "x", "who": "cy", "price": 10}
> rk_bids 3 null {"who": "di", "price": 5}
> rk_bids 1 null {"item": "x", "who": "ed"}
SELECT item, n, who FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY item ORDER BY price DESC) AS n FROM rk_bids) WHERE n <= 2;
~ ["x",1,"bo"]
~ ["x",2,"cy"]
~ [null,1,"di"]
SELECT item, n, who FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY item ORDER BY price DESC) AS n FROM rk_bids) WHERE n <= 2 EMIT CHANGES;
< ["x",1,"ana"]
< ["x",1,"bo"]
< ["x",2,"ana"]
< ["x",2,"cy"]
< [null,1,"di"]
CREATE TABLE rk_top AS SELECT item, n, who FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY item ORDER BY price DESC) AS n FROM rk_bids) WHERE n < 3;
SELECT * FROM rk_top;
~ ["x",1,"bo"]
~ ["x",2,"cy"]
~ [null,1,"di"]
CREATE TABLE rk_last AS WITH r AS (SELECT *, ROW_NUMBER() OVER (PARTITION BY item ORDER BY ROWTIME DESC) AS n FROM rk_bids) SELECT item, who FROM r WHERE n = 1;
SELECT * FROM rk_last;
~ ["x","cy"]
~ [null,"di"]
CREATE TABLE rk_even AS SELECT n, who FROM (SELECT who, ROW_NUMBER() OVER (ORDER BY price) AS n FROM rk_bids) WHERE n <= 5 AND n % 2 = 0;
SELECT * FROM rk_even;
~ [2,"ana"]
~ [4,"bo"]
-- An update of a table moves its row without a moment in which another one has its place.
CREATE TABLE rk_scores (id STRING PRIMARY KEY, points INT) WITH (KAFKA_TOPIC = 'rk_scores', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> rk_scores 1 a {"points": 9}
> rk_scores 2 b {"points": 5}
> rk_scores 3 c {"points": 1}
> rk_scores 4 a {"points": 8}
> rk_scores 5 b null
> rk_scores 6 c null
CREATE TABLE rk_leader AS SELECT id, points FROM (SELECT *, ROW_NUMBER() OVER (ORDER BY points DESC) AS n FROM rk_scores) WHERE n = 1;
? RK_LEADER
< 1 {"N":1} {"ID":"a","POINTS":9}
< 4 {"N":1} {"ID":"a","POINTS":8}
CREATE TABLE rk_two AS SELECT n, id FROM (SELECT *, ROW_NUMBER() OVER (ORDER BY points DESC) AS n FROM rk_scores) WHERE n <= 2;
SELECT * FROM rk_two;
< [1,"a"]
-- An aggregation of the first rows follows the table, whether or not it reads their numbers.
CREATE TABLE rk_sum AS SELECT 0 AS k, SUM(points) AS total FROM (SELECT *, ROW_NUMBER() OVER (ORDER BY points DESC) AS n FROM rk_scores) WHERE n < 3 GROUP BY 0;
CREATE TABLE rk_weighted AS
  SELECT 0 AS k, SUM(points * n) AS total FROM (SELECT *, ROW_NUMBER() OVER (ORDER BY points DESC) AS n FROM rk_scores) WHERE n < 3 GROUP BY 0;
INSERT INTO rk_scores VALUES ('d', 20);
INSERT INTO rk_scores VALUES ('e', 10);
INSERT INTO rk_scores VALUES ('d', 2);
SELECT total FROM rk_sum;
< [18]
SELECT total FROM rk_weighted;
< [26]
