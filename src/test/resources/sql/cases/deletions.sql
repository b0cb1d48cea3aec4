CREATE TABLE dl_plans (id STRING PRIMARY KEY, tier STRING) WITH (KAFKA_TOPIC = 'dl_plans', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE STREAM dl_calls (id STRING KEY, n INT) WITH (KAFKA_TOPIC = 'dl_calls', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> dl_plans 1000 p {"tier": "gold"}
> dl_plans 9000 p {"tier": "basic"}
> dl_plans 12000 p {"tier": "gold"}
> dl_plans 15000 p null
> dl_calls 5000 p {"n": 1}
> dl_calls 10000 p {"n": 2}

-- A deletion has the time of the record that causes it, and is kept even if the next record inserts the key again.
CREATE TABLE dl_gold AS SELECT * FROM dl_plans WHERE tier = 'gold';
? DL_GOLD
< 1000 p {"TIER":"gold"}
< 9000 p null
< 12000 p {"TIER":"gold"}
< 15000 p null
SELECT n, tier FROM dl_calls c LEFT JOIN dl_gold g ON c.id = g.id EMIT CHANGES;
< [1,"gold"]
< [2,null]
CREATE TABLE dl_tiers AS SELECT tier, COUNT(*) AS n FROM dl_plans GROUP BY tier;
? DL_TIERS
< 1000 gold {"N":1}
< 9000 gold null
< 9000 basic {"N":1}
< 12000 basic null
< 12000 gold {"N":1}
< 15000 gold null
CREATE TABLE dl_once AS SELECT id, COUNT(*) AS n FROM dl_calls GROUP BY id HAVING COUNT(*) = 1;
? DL_ONCE
< 5000 p {"N":1}
< 10000 p null

-- The deletion of either side of a join gives its time to the result.
CREATE TABLE dl_staff (id STRING PRIMARY KEY, boss STRING) WITH (KAFKA_TOPIC = 'dl_staff', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE TABLE dl_bosses (name STRING PRIMARY KEY, age INT) WITH (KAFKA_TOPIC = 'dl_bosses', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE TABLE dl_reports AS SELECT id, age FROM dl_staff LEFT JOIN dl_bosses ON boss = name;
> dl_staff 1 a {"boss": "b"}
? DL_REPORTS
< 1 a {"AGE":null}
> dl_bosses 2 b {"age": 50}
> dl_bosses 3 b null
? DL_REPORTS
< 1 a {"AGE":null}
< 2 a {"AGE":50}
< 3 a {"AGE":null}
> dl_staff 4 a null
? DL_REPORTS
< 1 a {"AGE":null}
< 2 a {"AGE":50}
< 3 a {"AGE":null}
< 4 a null

-- An absent key or value passes through projections in every format, and differs from NULL columns.
CREATE STREAM dl_cdc (id STRING KEY, v BIGINT) WITH (KAFKA_TOPIC = 'dl_cdc', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> dl_cdc 1 p1 {"v": 7}
> dl_cdc 2 p2 {}
> dl_cdc 3 p1 null
> dl_cdc 4 null {"v": 8}
CREATE STREAM dl_avro WITH (FORMAT = 'AVRO') AS SELECT * FROM dl_cdc;
CREATE STREAM dl_proto WITH (FORMAT = 'PROTOBUF') AS SELECT * FROM dl_avro;
CREATE STREAM dl_schema WITH (FORMAT = 'JSON_SR') AS SELECT * FROM dl_proto;
CREATE STREAM dl_text WITH (FORMAT = 'DELIMITED') AS SELECT * FROM (SELECT id, IFNULL(v, 0) AS v FROM dl_schema);
? DL_TEXT
< 1 p1 7
< 2 p2 0
< 3 p1 null
< 4 null 8
CREATE STREAM dl_upper WITH (TIMESTAMP = 'v') AS SELECT UCASE(id) AS u, v FROM dl_cdc PARTITION BY UCASE(id);
? DL_UPPER
< 7 P1 {"V":7}
< 3 P1 null
< 8 null {"V":8}
CREATE STREAM dl_by_value AS SELECT * FROM dl_cdc PARTITION BY CONCAT('k', CAST(v AS STRING));
? DL_BY_VALUE
< 1 k7 {"V":7,"ID":"p1"}
< 2 k {"V":null,"ID":"p2"}
< 3 null null
< 4 k8 {"V":8,"ID":null}
CREATE STREAM dl_filtered AS SELECT * FROM dl_cdc WHERE v IS NULL OR v = 8;
? DL_FILTERED
< 2 p2 {"V":null}
< 4 null {"V":8}
