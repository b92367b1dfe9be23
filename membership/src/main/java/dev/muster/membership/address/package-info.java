/** Parses and normalizes node addresses, and classifies socket errors. */
@NullMarked
package dev.muster.membership.address;

import org.jspecify.annotations.NullMarked;
