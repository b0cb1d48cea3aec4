-- GROUP BY, HAVING, the aggregate functions, pull queries and one-shot queries.
CREATE STREAM ag_scores (player STRING KEY, game STRING, points INT) WITH (KAFKA_TOPIC = 'ag_scores', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> ag_scores 1000 ana {"game": "go", "points": 4}
> ag_scores 3000 bo {"game": "go", "points": 9}
> ag_scores 2000 ana {"game": "chess", "points": 1}
> ag_scores 1500 ana {"game": "go", "points": null}
> ag_scores 4000 null {"game": "go", "points": 1}
> ag_scores 5000 bo {"game": null, "points": -9}

-- Each record emits a row, even an unchanged one. AVG of integers is a DOUBLE. The key of the group NULL is a zero byte.
CREATE TABLE ag_players AS SELECT player, SUM(points) AS total, AVG(points) AS mean FROM ag_scores GROUP BY player EMIT CHANGES;
? AG_PLAYERS
< 1000 ana {"TOTAL":4,"MEAN":4.0}
< 3000 bo {"TOTAL":9,"MEAN":9.0}
< 2000 ana {"TOTAL":5,"MEAN":2.5}
< 2000 ana {"TOTAL":5,"MEAN":2.5}
< 4000 \0 {"TOTAL":1,"MEAN":1.0}
< 5000 bo {"TOTAL":0,"MEAN":0.0}
SELECT total FROM ag_players WHERE player = 'ana';
< [5]
SELECT total FROM ag_players EMIT CHANGES;
< [4]
< [9]
< [5]
< [5]
< [1]
< [0]

-- Only a row that leaves the result is a tombstone, with HAVING and with a constant key.
CREATE TABLE ag_leaders AS SELECT player, SUM(points) AS total FROM ag_scores GROUP BY player HAVING SUM(points) > 4;
? AG_LEADERS
< 3000 bo {"TOTAL":9}
< 2000 ana {"TOTAL":5}
< 2000 ana {"TOTAL":5}
< 5000 bo null
CREATE TABLE ag_count AS SELECT 'all' AS k, COUNT(*) AS n FROM ag_scores WHERE player = 'ana' GROUP BY 'all';
? AG_COUNT
< 1000 all {"N":1}
< 2000 all {"N":2}
< 2000 all {"N":3}

SELECT LATEST_BY_OFFSET(points), LATEST_BY_OFFSET(points, FALSE), LATEST_BY_OFFSET(game, 2), EARLIEST_BY_OFFSET(game),
    COLLECT_LIST(points), COLLECT_SET(game), HISTOGRAM(game)['go'], TOPK(game, 2), TOPKDISTINCT(game, 2), COUNT_DISTINCT(game),
    MIN(points), MAX(game), ROUND(STDDEV_SAMPLE(points), 2)
  FROM ag_scores WHERE player = 'ana' GROUP BY player EMIT CHANGES;
< [4,4,["go"],"go",[4],["go"],1,["go"],["go"],1,4,"go",null]
< [1,1,["go","chess"],"go",[4,1],["go","chess"],1,["go","chess"],["go","chess"],2,1,"go",2.12]
< [1,null,["chess","go"],"go",[4,1,null],["go","chess"],2,["go","go"],["go","chess"],2,1,"go",2.12]

-- A one-shot query keeps the order of the offsets, and the NULL group.
SELECT player, COLLECT_LIST(points), LATEST_BY_OFFSET(game), COUNT(points) FROM ag_scores GROUP BY player ORDER BY player;
< ["ana",[4,1,null],"go",2]
< ["bo",[9,-9],"go",2]
< [null,[1],"go",1]
SELECT COUNT(*), SUM(points), MAX(points) FROM ag_scores WHERE points > 99;
< [0,0,null]
SELECT LEN(game) % 2 + 1 AS parity, COUNT(*) FROM ag_scores GROUP BY LEN(game) % 2 HAVING MIN(points) > 0 ORDER BY 2 DESC LIMIT 1;
< [1,4]

-- Subqueries, DISTINCT and ORDER BY.
SELECT DISTINCT game FROM ag_scores ORDER BY game DESC NULLS FIRST;
< [null]
< ["go"]
< ["chess"]
SELECT player, points FROM ag_scores
  WHERE points > (SELECT AVG(points) FROM ag_scores) AND player IN (SELECT player FROM ag_leaders);
< ["ana",4]
SELECT SUM(points) FROM (SELECT points FROM ag_scores ORDER BY points DESC LIMIT 2);
< [13]
SELECT n, COUNT(*) FROM (SELECT player, COUNT(*) AS n FROM ag_scores WHERE game = 'go' GROUP BY player) GROUP BY n EMIT CHANGES;
< [1,1]
< [1,2]
< [1,1]
< [2,1]

SELECT TOPK(points, game, ROWTIME, 2), ROUND(CORRELATION(points, 1 - 2 * points), 9) FROM ag_scores;
< [[{"sort_col":9,"col0":"go","col1":3000},{"sort_col":4,"col0":"go","col1":1000}],-1.0]

-- A group has no row while its sum does not fit in its type.
CREATE STREAM ag_large (k STRING KEY, n BIGINT) WITH (KAFKA_TOPIC = 'ag_large', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
INSERT INTO ag_large (k, n, ROWTIME) VALUES ('a', 9223372036854775807, 1), ('a', 1, 2), ('a', -2, 3);
SELECT SUM(n) FROM ag_large GROUP BY k EMIT CHANGES;
< [9223372036854775807]
< -[null]
< [9223372036854775806]
SELECT SUM(n) FROM ag_large WHERE n > 0;
! does not fit in a BIGINT

-- The record cache keeps only the last update of each key.
SET 'cache.max.bytes.buffering' = '10000000';
SET 'commit.interval.ms' = '5000';
SELECT player, COUNT(*) FROM ag_scores GROUP BY player EMIT CHANGES LIMIT 3;
< ["ana",3]
< [null,1]
< ["bo",2]
