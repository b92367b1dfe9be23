/** Where a node looks for others: contact points from a list, a name or a file, however each is spelled. */
@NullMarked
package dev.muster.membership.discovery;

import org.jspecify.annotations.NullMarked;
