package dev.muster.spring;

import dev.muster.spring.web.PageRequests;
import org.springframework.security.web.util.matcher.RequestMatcher;

/**
 * Spring Security request matchers for the node's HTTP endpoints, which this API calls <em>pages</em>: the console, the
 * routes of {@code muster ctl}, {@code /metrics}, {@code /decisions}, {@code /live} and {@code /ready}. Requires Spring
 * Security and Spring MVC.
 *
 * <p>This filter chain permits the requests of {@code muster ctl}:
 *
 * <pre>{@code
 * @Bean
 * @Order(1)
 * SecurityFilterChain musterChain(HttpSecurity http) throws Exception {
 *     return http.securityMatcher(MusterRequests.withToken())
 *             .authorizeHttpRequests(requests -> requests.anyRequest().permitAll())
 *             .csrf(csrf -> csrf.disable())
 *             .build();
 * }
 * }</pre>
 *
 * <p>Declaring any chain removes Spring Boot's default chain, so the application also needs one for all other requests.
 */
public final class MusterRequests {
    private MusterRequests() {}

    /**
     * Matches the requests that the node's endpoints handle. It does not match on a port that does not serve them, or
     * if a controller, a static file or another servlet of the application handles the same path.
     *
     * <p>Use it to require a role. With {@code permitAll()}, any client that reaches the endpoints can read member
     * addresses, counts and metrics.
     */
    public static RequestMatcher toPages() {
        return PageRequests::isForPages;
    }

    /**
     * Matches the requests of {@link #toPages()} that carry the token of {@code muster.web-token-file} as
     * {@code Authorization: Bearer TOKEN}. It matches nothing if the node has no token.
     *
     * <p>These requests are safe to permit without a login. They need no CSRF protection either, because a browser
     * never adds this header by itself.
     */
    public static RequestMatcher withToken() {
        return PageRequests::isForPagesWithToken;
    }
}
