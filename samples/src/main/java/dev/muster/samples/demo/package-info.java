/**
 * The live demo: three node processes that each serve a web page, and a scripted check that kills a node and verifies
 * the counters.
 */
@NullMarked
package dev.muster.samples.demo;

import org.jspecify.annotations.NullMarked;
