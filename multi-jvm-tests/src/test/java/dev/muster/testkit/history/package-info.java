/** Tests of histories and their checks, with one scripted history per kind of fault and with seeded simulations. */
@NullMarked
package dev.muster.testkit.history;

import org.jspecify.annotations.NullMarked;
