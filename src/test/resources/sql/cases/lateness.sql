-- All records are in one partition. The idle ones hold back the watermark, which must not admit the late records.
CREATE STREAM lt_gates (k STRING KEY, n INT) WITH (KAFKA_TOPIC = 'lt_gates', PARTITIONS = 3, VALUE_FORMAT = 'JSON');
> lt_gates 1000 g {"n": 1}
> lt_gates 70000 g {"n": 2}
> lt_gates 40000 g {"n": 3}
> lt_gates 3600000 g {"n": 4}
> lt_gates 2000 g {"n": 5}
> lt_gates 3599000 g {"n": 6}
> lt_gates 9000000 g {"n": 7}
SELECT WINDOWSTART, COLLECT_LIST(n) FROM lt_gates WINDOW TUMBLING (SIZE 1 MINUTE, GRACE PERIOD 0 SECONDS) GROUP BY k EMIT FINAL;
< [0,[1]]
< [60000,[2]]
< [3600000,[4]]
SELECT WINDOWSTART, COLLECT_LIST(n) FROM lt_gates WINDOW HOPPING (SIZE 1 MINUTE, ADVANCE BY 30 SECONDS, GRACE PERIOD 0 SECONDS) GROUP BY k EMIT FINAL;
< [0,[1]]
< [30000,[2,3]]
< [60000,[2]]
< [3570000,[4,6]]
SELECT WINDOWSTART, COLLECT_LIST(n) FROM lt_gates WINDOW SESSION (40 SECONDS, GRACE PERIOD 0 SECONDS) GROUP BY k EMIT FINAL;
< [1000,[1]]
< [40000,[2,3]]
< [3599000,[4,6]]
SELECT a.n, b.n FROM lt_gates a JOIN lt_gates b WITHIN 10 SECONDS GRACE PERIOD 0 SECONDS ON a.k = b.k WHERE a.n < b.n OR a.n = 7 EMIT CHANGES;
< [4,6]
< [7,7]

-- A record that WHERE removes closes no window.
SELECT COLLECT_LIST(n) FROM lt_gates WINDOW TUMBLING (SIZE 1 MINUTE, GRACE PERIOD 0 SECONDS) WHERE n % 2 = 1 GROUP BY k EMIT FINAL;
< [[1,3,5]]
