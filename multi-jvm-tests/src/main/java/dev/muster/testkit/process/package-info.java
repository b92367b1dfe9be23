/**
 * Forks JVMs and runs code in them. A conductor in the test's JVM controls each process over a private Unix domain
 * socket. The process creates one <em>target</em> object, such as a node, and runs remote calls against it.
 */
@NullMarked
package dev.muster.testkit.process;

import org.jspecify.annotations.NullMarked;
