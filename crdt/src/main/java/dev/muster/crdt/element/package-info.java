/** Derives element codecs from classes, using a record encoding that another module provides. */
@NullMarked
package dev.muster.crdt.element;

import org.jspecify.annotations.NullMarked;
