package dev.muster.spring.api;

import dev.muster.runtime.ViewQuery;
import dev.muster.sharding.Entity;
import dev.muster.sharding.RequestContext;
import dev.muster.spring.Entities;
import java.util.Objects;
import java.util.Set;
import org.springframework.beans.factory.config.AutowireCapableBeanFactory;
import org.springframework.beans.factory.config.DependencyDescriptor;
import org.springframework.core.MethodParameter;

/**
 * Creates the arguments of a controller's method that carry the context of its web request, for both web stacks. They wrap
 * the beans that a constructor would get for the same parameter.
 */
record BoundArguments(AutowireCapableBeanFactory beans) {
    private static final Set<Class<?>> TYPES = Set.of(Entities.class, ViewQuery.class, RequestContext.class);

    static boolean supports(MethodParameter parameter) {
        return TYPES.contains(parameter.getParameterType());
    }

    Object resolve(MethodParameter parameter, RequestContext context) {
        if (parameter.getParameterType() == RequestContext.class) {
            return context;
        }
        Object bean = Objects.requireNonNull(beans.resolveDependency(new DependencyDescriptor(parameter, true), null));
        return bean instanceof ViewQuery<?> query ? query.withContext(context) : bind((Entities<?>) bean, context);
    }

    private static <E extends Entity<E>> Entities<E> bind(Entities<E> entities, RequestContext context) {
        return id -> entities.get(id).withContext(context);
    }
}
