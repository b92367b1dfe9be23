/** A wallet that reads payments from Kafka and publishes its events. Start it with {@code ./muster wallet}. */
@NullMarked
package dev.muster.samples.wallet;

import org.jspecify.annotations.NullMarked;
