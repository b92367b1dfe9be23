/**
 * The checks that a starting node runs against its store. They reject changed settings that stored data depends on, and
 * pending work that the release could not finish.
 */
@NullMarked
package dev.muster.sharding.startup;

import org.jspecify.annotations.NullMarked;
