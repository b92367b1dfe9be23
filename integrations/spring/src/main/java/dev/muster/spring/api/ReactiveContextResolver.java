package dev.muster.spring.api;

import dev.muster.sharding.RequestContext;
import java.security.Principal;
import org.springframework.core.MethodParameter;
import org.springframework.web.reactive.BindingContext;
import org.springframework.web.reactive.config.WebFluxConfigurer;
import org.springframework.web.reactive.result.method.HandlerMethodArgumentResolver;
import org.springframework.web.reactive.result.method.annotation.ArgumentResolverConfigurer;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Mono;

/** Supplies the {@link BoundArguments} of a WebFlux controller. */
record ReactiveContextResolver(BoundArguments arguments, PrincipalContexts contexts)
        implements HandlerMethodArgumentResolver, WebFluxConfigurer {
    @Override
    public void configureArgumentResolvers(ArgumentResolverConfigurer configurer) {
        configurer.addCustomResolver(this);
    }

    @Override
    public boolean supportsParameter(MethodParameter parameter) {
        return BoundArguments.supports(parameter);
    }

    @Override
    public Mono<Object> resolveArgument(MethodParameter parameter, BindingContext binding, ServerWebExchange exchange) {
        return exchange.<Principal>getPrincipal()
                .map(contexts::contextOf)
                .defaultIfEmpty(RequestContext.empty())
                .map(context -> arguments.resolve(parameter, context));
    }
}
