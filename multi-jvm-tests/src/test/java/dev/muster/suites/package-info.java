/**
 * Tests Muster's guarantees on clusters of real JVMs under real faults, by checking histories of requests and replies.
 */
@NullMarked
package dev.muster.suites;

import org.jspecify.annotations.NullMarked;
