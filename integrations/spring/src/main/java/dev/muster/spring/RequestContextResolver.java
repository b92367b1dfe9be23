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
 * <p>Calls to the node's HTTP API then carry the context, and so do the {@link Entities}, the view queries and the
 * {@link RequestContext} that a controller declares as parameters of its method. An anonymous caller has the empty context.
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
