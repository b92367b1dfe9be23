package dev.muster.spring;

import dev.muster.sharding.RequestContext;
import java.security.Principal;

/**
 * Derives the {@link RequestContext} from the authenticated user of a web request. Declare one as a bean.
 *
 * <pre>{@code
 * @Bean
 * RequestContextResolver contexts() {
 *     return principal -> RequestContext.of("user", principal.getName());
 * }
 * }</pre>
 *
 * <p>Calls to the node's HTTP API then carry the context. In Spring MVC, it is also the {@linkplain
 * RequestContext#current() current context} while a controller runs. A WebFlux controller passes it on itself, with
 * {@code ref.withContext(resolver.contextOf(principal))}. An anonymous caller has the empty context.
 */
@FunctionalInterface
public interface RequestContextResolver {
    /**
     * Returns the context for a user. Called once for each web request, on the web server's thread, so it must not
     * block under WebFlux. If it throws or returns null, the web request fails and nothing is sent to an entity.
     *
     * @param principal the authenticated user; with Spring Security, its {@code Authentication}
     */
    RequestContext contextOf(Principal principal);
}
