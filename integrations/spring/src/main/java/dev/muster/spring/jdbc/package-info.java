/** Lets Spring's JDBC clients join the transaction of an SQL consumer. */
@Internal
@NullMarked
package dev.muster.spring.jdbc;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
