/**
 * The deterministic core of the group coordinator. {@link io.milena.broker.group.Group} holds what
 * all types of groups share: committed offsets, stored records, deletion, expiry and listing. Each
 * type implements {@link io.milena.broker.group.GroupProtocol} in a subpackage.
 */
@NullMarked
package io.milena.broker.group;

import org.jspecify.annotations.NullMarked;
