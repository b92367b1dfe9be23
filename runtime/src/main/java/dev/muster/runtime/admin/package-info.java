/** What an operator asks and tells a node by HTTP. */
@NullMarked
package dev.muster.runtime.admin;

import org.jspecify.annotations.NullMarked;
