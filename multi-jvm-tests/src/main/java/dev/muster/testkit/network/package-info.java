/** Selects the network mode for the faults that a test declares, and assigns the addresses of its nodes. */
@NullMarked
package dev.muster.testkit.network;

import org.jspecify.annotations.NullMarked;
