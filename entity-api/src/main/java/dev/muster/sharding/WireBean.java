package dev.muster.sharding;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Lets Muster send and store a JavaBean or Lombok class like a record with the same properties. It is the short form of
 * {@link Conversion#bean(Class)}, and is not inherited. A {@link ConversionProvider} that declares the class takes
 * precedence.
 *
 * <pre>{@code
 * @WireBean @Data public class Customer { private String name; private List<String> tags; }
 * }</pre>
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface WireBean {}
