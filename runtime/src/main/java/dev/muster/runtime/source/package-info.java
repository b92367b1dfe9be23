/** Sources, which deliver the records of a partitioned log such as a Kafka topic to entities, once and in order. */
@NullMarked
package dev.muster.runtime.source;

import org.jspecify.annotations.NullMarked;
