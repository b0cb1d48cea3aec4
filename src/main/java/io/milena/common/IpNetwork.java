package io.milena.common;

import java.net.InetAddress;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An IPv4 or IPv6 network in CIDR notation, as the host of an ACL may specify it (KIP-1276). */
public final class IpNetwork {

  /** Excludes shortened IPv4 addresses: the JDK would read {@code 10/8} as 0.0.0.10/8. */
  private static final Pattern CIDR =
      Pattern.compile("(\\d{1,3}(?:\\.\\d{1,3}){3}|[^/%]*:[^/%]*)/(\\d{1,3})");

  private final byte[] address;
  private final int prefixBits;

  private IpNetwork(byte[] address, int prefixBits) {
    this.address = address;
    this.prefixBits = prefixBits;
  }

  /**
   * Parses {@code ADDRESS/PREFIX}, or a single address, without a name lookup.
   *
   * @return empty if the text is neither. That includes IPv4-mapped IPv6 networks, because IPv4
   *     clients are always identified by their IPv4 address
   */
  public static Optional<IpNetwork> parse(String text) {
    Matcher cidr = CIDR.matcher(text);
    String literal = cidr.matches() ? cidr.group(1) : text;
    if (literal.contains("/") || !IpAddresses.isValid(literal)) {
      return Optional.empty();
    }
    byte[] address = InetAddress.ofLiteral(literal).getAddress();
    int addressBits = address.length * Byte.SIZE;
    if (!cidr.matches()) {
      return Optional.of(new IpNetwork(address, addressBits));
    }
    int prefixBits = Integer.parseInt(cidr.group(2));
    boolean isMapped = literal.contains(":") && addressBits == Integer.SIZE;
    return isMapped || prefixBits > addressBits
        ? Optional.empty()
        : Optional.of(new IpNetwork(address, prefixBits));
  }

  /** Returns whether a text is a network or a single address. */
  public static boolean isValid(String text) {
    return parse(text).isPresent();
  }

  /** Returns whether an address is in this network. IPv4 and IPv6 never match each other. */
  public boolean contains(InetAddress host) {
    byte[] other = host.getAddress();
    if (other.length != address.length) {
      return false;
    }
    int index = Arrays.mismatch(address, other);
    if (index < 0) {
      return true;
    }
    int difference = (address[index] ^ other[index]) & 0xff;
    int equalBits = Integer.numberOfLeadingZeros(difference) - (Integer.SIZE - Byte.SIZE);
    return index * Byte.SIZE + equalBits >= prefixBits;
  }
}
