/** Limits the CPU time and disk space of nodes, and cleans up the resources that killed test runs leave behind. */
@NullMarked
package dev.muster.testkit.limits;

import org.jspecify.annotations.NullMarked;
