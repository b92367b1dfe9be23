/** Starts a node: checks its environment, opens its components and joins the cluster. */
@NullMarked
package dev.muster.runtime.startup;

import org.jspecify.annotations.NullMarked;
