-- Updates and tombstones of a table.
CREATE TABLE tb_users (id STRING PRIMARY KEY, team STRING, age INT) WITH (KAFKA_TOPIC = 'tb_users', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> tb_users 1 ana {"team": "red", "age": 30}
> tb_users 2 bo {"team": "red", "age": 10}
> tb_users 3 ana {"team": "red", "age": 31}
> tb_users 4 cy {"team": "blue", "age": 40}
> tb_users 5 ana {"team": "blue", "age": 3}
> tb_users 6 bo null
> tb_users 7 di {"team": "blue", "age": 50}
SELECT * FROM tb_users;
~ ["ana","blue",3]
~ ["cy","blue",40]
~ ["di","blue",50]
SELECT id, age FROM tb_users WHERE age >= 18 EMIT CHANGES;
< ["ana",30]
< ["ana",31]
< ["cy",40]
< -["ana",null]
< ["di",50]
CREATE TABLE tb_teams AS SELECT team, COUNT(*) AS n, SUM(age) AS years, MAX(age) AS oldest, ARRAY_SORT(COLLECT_LIST(id)) AS ids, HISTOGRAM(team) AS h
  FROM tb_users GROUP BY team;
SELECT * FROM tb_teams;
< ["blue",3,93,50,["ana","cy","di"],{"blue":3}]
SELECT team, LATEST_BY_OFFSET(id) FROM tb_users GROUP BY team;
< ["blue","di"]
SELECT STDDEV_SAMP(age) FROM tb_users WHERE age > 3;
< [7.0710678118654755]
-- Replaced values leave no rounding error and no overflow behind.
CREATE TABLE tb_large (id STRING PRIMARY KEY, g STRING, d DOUBLE, c DECIMAL(38, 0)) WITH (KAFKA_TOPIC = 'tb_large', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> tb_large 1 a {"g": "x", "d": 1e308, "c": 9e37}
> tb_large 2 b {"g": "x", "d": 1e308, "c": 9e37}
> tb_large 3 c {"g": "x", "d": 2, "c": 5}
SELECT SUM(c) FROM tb_large;
! The sum is out of range
SELECT AVG(c) = 6e37, SUM(CAST(c AS DECIMAL)) FROM tb_large;
< [true,180000000000000000000000000000000000005]
> tb_large 4 a {"g": "x", "d": 3, "c": 1}
> tb_large 5 b {"g": "x", "d": 1, "c": 1}
CREATE TABLE tb_exact AS SELECT g, SUM(d) AS s, AVG(d) AS m, STDDEV_SAMP(d) AS e, CORRELATION(d, -d) AS r, SUM(c) AS t FROM tb_large GROUP BY g;
SELECT * FROM tb_exact;
< ["x",6.0,2.0,1.0,-1.0,7]
-- Decimals are joined exactly even if no type of 38 digits holds both sides.
CREATE TABLE tb_wide (id STRING PRIMARY KEY, a DECIMAL(38, 18), z DECIMAL(38, 2)) WITH (KAFKA_TOPIC = 'tb_wide', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> tb_wide 1 a {"a": 0.0000004, "z": 0}
> tb_wide 2 b {"a": 0, "z": 1e30}
SELECT x.id, y.id FROM tb_wide x JOIN tb_wide y ON x.a = y.z;
< ["b","a"]
SELECT id FROM tb_wide WHERE a NOT IN (SELECT z FROM tb_wide);
< ["a"]
