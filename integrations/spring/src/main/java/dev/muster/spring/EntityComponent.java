package dev.muster.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Scope;
import org.springframework.stereotype.Component;

/**
 * Marks an entity or a workflow that the node serves. It is a component of prototype scope: Spring makes a new instance whenever an entity comes into
 * memory, and some at the start, and gives its constructor the beans that it asks for.
 *
 * <p>Any other bean of prototype scope whose type is an entity class is served, too.
 */
@Documented
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Component
@Scope(BeanDefinition.SCOPE_PROTOTYPE)
public @interface EntityComponent {}
