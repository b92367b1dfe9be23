package dev.muster.membership.marker;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a stored record of Muster's own that is always decoded to an equal value, so a write need not check it. It may
 * contain only primitives, strings, enums, bytes, lists and such records, and no constructor may alter its arguments.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface AlwaysReadable {}
