package dev.muster.membership.wire;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a class as free of side effects outside its own state. It takes time and randomness as arguments and returns
 * the actions to perform as data. Neither it nor the classes that it uses from its own package may use threads,
 * sockets, clocks or loggers. An architecture test enforces this.
 */
@Retention(RetentionPolicy.CLASS)
@Target(ElementType.TYPE)
public @interface Pure {}
