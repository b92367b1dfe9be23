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
 * Marks an entity or workflow class that the application's node should host.
 *
 * <p>The class becomes a prototype-scoped component, so its constructor can receive other beans. Spring creates a new
 * instance each time an entity is activated, and a few extra instances during startup, so the constructor should have
 * no side effects. It must not use the node; inject {@link Entities} or {@code ObjectProvider<Node>} and call them from
 * handlers instead.
 *
 * <p>The application fails to start if Spring wraps the entity in a proxy, as it does for {@code @Transactional}. Put
 * such annotations on an injected bean.
 *
 * <p>Any other prototype-scoped bean whose type is an entity class is hosted as well.
 */
@Documented
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Component
@Scope(BeanDefinition.SCOPE_PROTOTYPE)
public @interface EntityComponent {}
