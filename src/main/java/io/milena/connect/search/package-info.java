/** A sink for Elasticsearch and OpenSearch, over the {@code _bulk} API that both have. */
@NullMarked
package io.milena.connect.search;

import org.jspecify.annotations.NullMarked;
