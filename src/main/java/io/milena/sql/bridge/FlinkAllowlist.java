package io.milena.sql.bridge;

import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.apache.calcite.sql.SqlAlienSystemTypeNameSpec;
import org.apache.calcite.sql.SqlBasicTypeNameSpec;
import org.apache.calcite.sql.SqlCollectionTypeNameSpec;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlTypeNameSpec;
import org.apache.flink.sql.parser.type.ExtendedSqlRowTypeNameSpec;
import org.apache.flink.sql.parser.type.SqlMapTypeNameSpec;
import org.apache.flink.sql.parser.type.SqlTimestampLtzTypeNameSpec;

/**
 * The syntax, functions and types that a query in Flink's dialect can use. Nothing listed here can
 * name a class, a file, a host or a connector option. Whatever a new Flink version adds is rejected
 * until it is listed.
 */
public final class FlinkAllowlist {
  /** The names of the allowed functions, in upper case. */
  public static final SortedSet<String> FUNCTIONS =
      names(
          """
          ABS ACOS ARRAY_AGG ARRAY_APPEND ARRAY_CONCAT ARRAY_CONTAINS ARRAY_DISTINCT ARRAY_EXCEPT
          ARRAY_INTERSECT ARRAY_JOIN ARRAY_MAX ARRAY_MIN ARRAY_POSITION ARRAY_PREPEND ARRAY_REMOVE
          ARRAY_REVERSE ARRAY_SLICE ARRAY_SORT ARRAY_UNION ASCII ASIN ATAN ATAN2 AVG BIN BTRIM
          CARDINALITY CAST CEIL CEILING CHARACTER_LENGTH CHAR_LENGTH CHR COALESCE CONCAT CONCAT_WS
          CONVERT_TZ COS COT COUNT CUME_DIST CUMULATE CURRENT_ROW_TIMESTAMP CURRENT_WATERMARK
          DATE_FORMAT DAYOFMONTH DAYOFWEEK DAYOFYEAR DEGREES DENSE_RANK DESCRIPTOR E ELEMENT ENDSWITH EXP EXTRACT
          FIRST_VALUE FLOOR FROM_BASE64 FROM_UNIXTIME GREATEST GROUPING HEX HOP HOUR IF IFNULL INITCAP
          INSTR IS_ALPHA IS_DECIMAL IS_DIGIT JSON_ARRAY JSON_EXISTS JSON_OBJECT JSON_QUERY JSON_QUOTE
          JSON_STRING JSON_UNQUOTE JSON_VALUE LAG LAST LAST_VALUE FIRST LEAD LEAST LEFT LISTAGG LN LOCATE LOG
          LOG10 LOG2 LOWER LPAD LTRIM MAP_ENTRIES MAP_FROM_ARRAYS MAP_KEYS MAP_UNION MAP_VALUES
          MATCH_ROWTIME MAX MD5 MIN MINUTE MOD MONTH NOW NTILE NULLIF OVERLAY PARSE_URL PERCENTILE
          PERCENT_RANK PI POSITION POWER PROCTIME QUARTER RADIANS RAND RAND_INTEGER RANK REGEXP
          REGEXP_EXTRACT REGEXP_REPLACE REPLACE REVERSE RIGHT ROUND ROW_NUMBER RPAD RTRIM SECOND SESSION
          SHA1 SHA256 SHA512 SIGN SIN SPLIT SPLIT_INDEX SQRT STARTSWITH STDDEV_POP STDDEV_SAMP
          STR_TO_MAP SUBSTR SUBSTRING SUM TAN TIMESTAMPADD TIMESTAMPDIFF TO_BASE64 TO_DATE TO_TIMESTAMP
          TO_TIMESTAMP_LTZ TRANSLATE TRIM TRUNCATE TRY_CAST TUMBLE UNIX_TIMESTAMP UPPER URL_DECODE
          URL_ENCODE UUID VARIANCE VAR_POP VAR_SAMP WEEK YEAR\
          """);

  /** The allowed clauses and operators. Hints are missing deliberately: they can set options. */
  static final Set<SqlKind> SYNTAX =
      kinds(
          """
          SELECT WITH WITH_ITEM ORDER_BY VALUES UNION INTERSECT EXCEPT JOIN AS LATERAL UNNEST SNAPSHOT
          COLLECTION_TABLE EXPLICIT_TABLE SET_SEMANTICS_TABLE DESCRIPTOR ARGUMENT_ASSIGNMENT
          GROUPING_SETS ROLLUP CUBE OVER WINDOW PRECEDING FOLLOWING FILTER DESCENDING NULLS_FIRST
          NULLS_LAST SCALAR_QUERY EXISTS IN NOT_IN AND OR NOT EQUALS NOT_EQUALS LESS_THAN
          LESS_THAN_OR_EQUAL GREATER_THAN GREATER_THAN_OR_EQUAL IS_NULL IS_NOT_NULL IS_TRUE IS_NOT_TRUE
          IS_FALSE IS_NOT_FALSE IS_DISTINCT_FROM IS_NOT_DISTINCT_FROM BETWEEN LIKE SIMILAR CASE PLUS
          MINUS TIMES DIVIDE MOD PLUS_PREFIX MINUS_PREFIX ROW ARRAY_VALUE_CONSTRUCTOR
          MAP_VALUE_CONSTRUCTOR ITEM DOT LITERAL_CHAIN MATCH_RECOGNIZE SKIP_TO_FIRST SKIP_TO_LAST
          PATTERN_ALTER PATTERN_CONCAT PATTERN_QUANTIFIER\
          """);

  /** The allowed operators that have no kind of their own. */
  static final Set<String> OPERATORS = Set.of("||");

  private FlinkAllowlist() {}

  /** Returns whether a type is allowed. RAW and STRUCTURED are not, because they name a class. */
  static boolean allows(SqlTypeNameSpec type) {
    return switch (type) {
      case SqlAlienSystemTypeNameSpec _, SqlTimestampLtzTypeNameSpec _ -> true;
      case SqlBasicTypeNameSpec basic -> basic.getClass() == SqlBasicTypeNameSpec.class;
      case SqlCollectionTypeNameSpec collection -> allows(collection.getElementTypeName());
      case SqlMapTypeNameSpec map ->
          allows(map.getKeyType().getTypeNameSpec()) && allows(map.getValType().getTypeNameSpec());
      case ExtendedSqlRowTypeNameSpec row ->
          row.getFieldTypes().stream().allMatch(field -> allows(field.getTypeNameSpec()));
      default -> false;
    };
  }

  private static SortedSet<String> names(String words) {
    return Collections.unmodifiableSortedSet(new TreeSet<>(List.of(words.split("\\s+"))));
  }

  private static Set<SqlKind> kinds(String words) {
    return EnumSet.copyOf(names(words).stream().map(SqlKind::valueOf).toList());
  }
}
