/** Aliases that keep the former names of classes that are referenced in configuration. */
@NullMarked
package dev.muster.membership.internal;

import org.jspecify.annotations.NullMarked;
