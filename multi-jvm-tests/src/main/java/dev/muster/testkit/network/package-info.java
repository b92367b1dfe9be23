/** Which network a test gets for the faults that it declares, and where its nodes live in it. */
@NullMarked
package dev.muster.testkit.network;

import org.jspecify.annotations.NullMarked;
