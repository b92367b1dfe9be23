/**
 * {@code muster ctl}, the command-line tool with which operators inspect and control a running cluster through the web
 * port of any node.
 */
@NullMarked
package dev.muster.ctl;

import org.jspecify.annotations.NullMarked;
