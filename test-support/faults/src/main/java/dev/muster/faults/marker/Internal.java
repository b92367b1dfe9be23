package dev.muster.faults.marker;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a package or a method that is not part of Muster's API. It is public only for Muster's other packages, and may
 * change or disappear in any release. Such a package is left out of the Javadoc.
 *
 * <p>This module depends on no other, so it cannot use the annotation in {@code membership}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.PACKAGE, ElementType.METHOD})
public @interface Internal {}
