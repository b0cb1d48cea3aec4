-- The formats of the schema registry, and definitions without columns.
CREATE TYPE fm_place AS STRUCT<city STRING, zip INT>;
CREATE STREAM fm_avro (id INT KEY, place fm_place, tags ARRAY<STRING>, sizes MAP<STRING, DOUBLE>, day DATE)
  WITH (KAFKA_TOPIC = 'fm_avro', PARTITIONS = 1, VALUE_FORMAT = 'AVRO');
INSERT INTO fm_avro (place) VALUES (STRUCT(city := 'Oslo', unknown := 1));
! Expected STRUCT
INSERT INTO fm_avro VALUES (1, STRUCT(city := 'Oslo', zip := 150), ARRAY['a', NULL, 'c'], MAP('x' := 1.5), '2024-02-29');
INSERT INTO fm_avro (id, tags) VALUES (2, ARRAY['d']);
CREATE STREAM fm_inferred WITH (KAFKA_TOPIC = 'fm_avro', VALUE_FORMAT = 'AVRO');
SELECT * FROM fm_inferred;
< [{"CITY":"Oslo","ZIP":150},["a",null,"c"],{"x":1.5},"2024-02-29"]
< [null,["d"],null,null]
CREATE STREAM fm_proto WITH (VALUE_FORMAT = 'PROTOBUF') AS SELECT id, place->city, ARRAY_LENGTH(tags) AS n FROM fm_avro WHERE id = 1;
CREATE TABLE fm_table (id INT PRIMARY KEY) WITH (KAFKA_TOPIC = 'FM_PROTO', VALUE_FORMAT = 'PROTOBUF');
SELECT * FROM fm_table EMIT CHANGES;
< [1,"Oslo",3]

-- Structs, arrays, maps and lambdas.
SELECT place->zip, tags[1], tags[-1], sizes['x'], STRUCT(t := tags, p := place), TRANSFORM(tags, t => UCASE(t)) FROM fm_avro EMIT CHANGES;
< [150,"a","c",1.5,{"T":["a",null,"c"],"P":{"CITY":"Oslo","ZIP":150}},["A",null,"C"]]
< [null,"d","d",null,{"T":["d"],"P":null},["D"]]
SELECT id, EXPLODE(tags), EXPLODE(ARRAY[place])->city FROM fm_avro EMIT CHANGES;
< [1,"a","Oslo"]
< [1,null,null]
< [1,"c",null]
< [2,"d",null]
SELECT EXPLODE(ARRAY[place, place]) FROM fm_avro WHERE id = 1;
< [{"CITY":"Oslo","ZIP":150}]
< [{"CITY":"Oslo","ZIP":150}]
SELECT CUBE_EXPLODE(tags) FROM fm_avro WHERE id = 1 EMIT CHANGES;
< [[null,null,null]]
< [[null,null,"c"]]
< [["a",null,null]]
< [["a",null,"c"]]

-- A topic needs no definition, and its names keep their case.
> fm_events 1 a {"userName": "ana", "amount": 5}
> fm_events 2 b {"userName": "ana", "amount": 6}
SELECT username, SUM(amount) FROM FM_EVENTS GROUP BY username;
< ["ana",11]

-- A stream can have only key columns.
CREATE STREAM fm_keys (id STRING KEY) WITH (KAFKA_TOPIC = 'fm_keys', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> fm_keys 1 a {"other": 1}
INSERT INTO fm_keys VALUES ('b');
SELECT * FROM fm_keys;
< ["a"]
< ["b"]
