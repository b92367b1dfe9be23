/** Looks at what entities have stored without taking their fences, for operators. */
@NullMarked
package dev.muster.persistence.reading;

import org.jspecify.annotations.NullMarked;
