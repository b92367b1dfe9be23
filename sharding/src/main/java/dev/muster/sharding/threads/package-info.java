/** The executor configurator, which keeps this package because applications name it in their settings. */
@NullMarked
package dev.muster.sharding.threads;

import org.jspecify.annotations.NullMarked;
