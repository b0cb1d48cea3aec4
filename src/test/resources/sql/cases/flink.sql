-- Flink's own dialect, whose identifiers are case-sensitive and whose functions have Flink's semantics.
CREATE STREAM fl_sales (shop STRING KEY, qty INT) WITH (KAFKA_TOPIC = 'fl_sales', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE TABLE fl_shops (shop STRING PRIMARY KEY, city STRING) WITH (KAFKA_TOPIC = 'fl_shops', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> fl_sales 1000 a {"qty": 1}
> fl_sales 2000 a {"qty": 2}
> fl_sales 70000 b {"qty": 9}
> fl_shops 1 a {"city": "Oslo"}
SET 'sql.dialect' = 'flink';
SELECT SHOP, AVG(QTY), CAST(MAX(QTY) AS SMALLINT), 'x', TIMESTAMP '2024-01-02 03:04:05.678901' FROM fl_sales GROUP BY SHOP ORDER BY SHOP DESC;
< ["b",9,9,"x","2024-01-02T03:04:05.678"]
< ["a",1,2,"x","2024-01-02T03:04:05.678"]
WITH ranked AS (SELECT *, ROW_NUMBER() OVER (PARTITION BY SHOP ORDER BY QTY DESC) AS n FROM fl_sales)
  SELECT CITY, QTY FROM ranked JOIN fl_shops USING (SHOP) WHERE n = 1;
< ["Oslo",2]
SELECT qty FROM fl_sales;
! QTY
SELECT * FROM fl_sales /*+ OPTIONS('properties.config.providers' = 'file') */;
! A hint is not allowed
SELECT CAST(QTY AS RAW('java.lang.Thread', '')) FROM fl_sales;
! This type is not allowed
SET 'pipeline.jars' = 'file:///tmp/x.jar';
! cannot be set
ADD JAR '/tmp/x.jar';
! line 1:1

SET 'execution.runtime-mode' = 'streaming';
SELECT window_start, SUM(QTY) FROM TABLE(TUMBLE(TABLE fl_sales, DESCRIPTOR(`$rowtime`), INTERVAL '1' MINUTE))
  GROUP BY window_start, window_end;
< ["1970-01-01T00:00:00.000",3]
SELECT SHOP, SUM(QTY) FROM fl_sales GROUP BY SHOP;
< ["a",1]
< -["a",1]
< ["a",3]
< ["b",9]
