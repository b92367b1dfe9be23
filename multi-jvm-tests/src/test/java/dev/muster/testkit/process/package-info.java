/** Tests of forked JVMs and their control sockets, with targets that are not cluster nodes. */
@NullMarked
package dev.muster.testkit.process;

import org.jspecify.annotations.NullMarked;
