package io.milena.broker.group.classic;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;

/**
 * A member of a classic group, for conversion to another type of group.
 *
 * @param stored the identity, timeouts and latest assignment of the member
 * @param protocols the member's subscriptions by protocol name, in order of preference
 */
public record ClassicMember(
    GroupMetadata.StoredMember stored, List<Map.Entry<String, ByteBuffer>> protocols) {}
