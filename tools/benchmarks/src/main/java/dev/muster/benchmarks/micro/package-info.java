/** What the parts cost that every message, packet or delta passes, measured by JMH. */
@NullMarked
package dev.muster.benchmarks.micro;

import org.jspecify.annotations.NullMarked;
