package io.milena.connect;

import java.math.BigDecimal;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Generates random statements, with extreme values, for the databases of the two examples. */
final class ShopChanges {

  private static final int ORDERS = 60;
  private static final int CUSTOMERS = 8;

  private static final List<String> COUNTRIES =
      List.of("Portugal", "Sweden", "Côte d''Ivoire", "대한민국", "a\"b\\c", "🌍");
  private static final List<String> TOTALS =
      List.of("0", "0.01", "9999999999.99", "-9999999999.99");
  private static final List<String> RATES =
      List.of(
          "NULL",
          "1 / 3.0",
          "0.000740740740740741",
          "12345678901234567.89",
          "1e60",
          "-1e-50",
          "18446744073709551617");
  private static final List<String> TIMES =
      List.of(
          "2027-01-05 10:00:00.123456+05:45",
          "1969-12-31 23:59:59.999999Z",
          "1600-02-29 00:00:00Z",
          "9999-12-31 23:59:59.999999Z");

  private final Random random;
  private int discountScale = -1;
  private int priceScale = 2;

  ShopChanges(long seed) {
    random = new Random(seed);
  }

  /** Returns inserts, updates and deletes for PostgreSQL. */
  String orderChanges(int count) {
    return script(count, this::orderChange);
  }

  /** Returns inserts, updates and deletes for MariaDB. */
  String productChanges(int count) {
    return script(count, this::productChange);
  }

  /** Adds the column {@code discount} to the orders, or else widens it. */
  String extendOrders() {
    discountScale += 2;
    return "ALTER TABLE orders %s numeric(%d, %d);"
        .formatted(
            discountScale == 1 ? "ADD discount" : "ALTER discount TYPE",
            4 + discountScale,
            discountScale);
  }

  /** Widens the price of the products. */
  String widenProducts() {
    priceScale += 2;
    return "ALTER TABLE products MODIFY price DECIMAL(%d, %d) NOT NULL;"
        .formatted(8 + priceScale, priceScale);
  }

  private String orderChange() {
    int order = random.nextInt(ORDERS);
    int customer = random.nextInt(CUSTOMERS);
    String total = random.nextInt(4) == 0 ? pick(TOTALS) : decimal(2);
    return switch (random.nextInt(10)) {
      case 0 -> "DELETE FROM orders WHERE id = " + order;
      case 1 -> "DELETE FROM customers WHERE id = %d AND id %% 3 = 0".formatted(customer);
      case 2, 3 ->
          "INSERT INTO customers VALUES (%d, 'Customer', '%s') ON CONFLICT (id) DO UPDATE SET country = excluded.country"
              .formatted(customer, pick(COUNTRIES));
      case 4 ->
          "UPDATE orders SET status = '%s', customer_id = %d WHERE id %% 7 = %d"
              .formatted(pick(List.of("paid", "open")), customer, order % 7);
      case 5 ->
          "UPDATE orders SET id = %1$d WHERE id = %2$d AND NOT EXISTS (SELECT FROM orders WHERE id = %1$d)"
              .formatted(Long.MAX_VALUE - random.nextInt(3), order);
      case 6 ->
          "UPDATE orders SET total = %s%s WHERE id %% 5 = %d"
              .formatted(
                  total,
                  discountScale < 0 ? "" : ", discount = " + decimal(discountScale),
                  order % 5);
      default ->
          "INSERT INTO orders (id, customer_id, total, rate, placed) VALUES (%d, %d, %s, %s, '%s') ON CONFLICT (id) DO UPDATE SET total = excluded.total, rate = excluded.rate"
              .formatted(order, customer, total, pick(RATES), pick(TIMES));
    };
  }

  private String productChange() {
    String name = "'Product %d'".formatted(random.nextInt(500));
    return switch (random.nextInt(3)) {
      case 0 -> "DELETE FROM products WHERE prod_name = " + name;
      case 1 ->
          "UPDATE products SET price = %s WHERE prod_name = %s"
              .formatted(decimal(priceScale), name);
      default ->
          "INSERT INTO products (prod_name, price, released) VALUES (%s, %s, NULL)"
              .formatted(name, decimal(priceScale));
    };
  }

  /** Returns a number below 10,000 that uses all digits of a scale. */
  private String decimal(int scale) {
    return BigDecimal.valueOf(random.nextLong((long) Math.pow(10, 4 + scale)), scale)
        .toPlainString();
  }

  private String pick(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static String script(int count, Supplier<String> statement) {
    return Stream.generate(statement).limit(count).collect(Collectors.joining(";\n", "", ";\n"));
  }
}
