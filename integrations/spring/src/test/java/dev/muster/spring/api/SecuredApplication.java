package dev.muster.spring.api;

import dev.muster.runtime.api.Caller;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.RequestContext;
import dev.muster.spring.Entities;
import dev.muster.spring.IdempotentCall;
import dev.muster.spring.NodeCustomizer;
import dev.muster.spring.RequestContextResolver;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.security.Principal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.http.HttpMethod;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.userdetails.MapReactiveUserDetailsService;
import org.springframework.security.core.userdetails.ReactiveUserDetailsService;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.crypto.bcrypt.BCryptPasswordEncoder;
import org.springframework.security.crypto.password.PasswordEncoder;
import org.springframework.security.provisioning.InMemoryUserDetailsManager;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.authentication.www.BasicAuthenticationFilter;
import org.springframework.security.web.server.SecurityWebFilterChain;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.filter.OncePerRequestFilter;

/** An application on either web stack, whose API is behind Spring Security and has a hook. */
@EnableAutoConfiguration
@Import({Counter.class, Gate.class, SecuredApplication.Endpoints.class})
class SecuredApplication {
    /** The default strength would cost a tenth of a second for each request. */
    static final PasswordEncoder PASSWORDS = new BCryptPasswordEncoder(4);

    static final String ORIGIN = "https://shop.example.com";

    static final String OVERLONG_NAME = "x".repeat(RequestContext.MAX_BYTES);

    final Set<RequestContext> leftOnThreads = ConcurrentHashMap.newKeySet();

    /** The last caller that the hook has seen for each entity id. */
    final Map<String, Caller> callers = new ConcurrentHashMap<>();

    @Bean
    NodeCustomizer api() {
        return node ->
                node.api(api -> api.expose(Counter.class, Counter.Add.class, Counter.GetId.class, Counter.Reset.class)
                        .exposeQueries(Counter.class, Counter.Get.class, Counter.GetContext.class)
                        .expose(Gate.class, Gate.Pass.class)
                        .allowOrigins(ORIGIN)
                        .checkWatches(call -> true)
                        .authorize(call -> {
                            callers.put(call.id(), call.caller());
                            return !call.id().equals("forbidden");
                        }));
    }

    @Bean
    RequestContextResolver contexts() {
        return principal -> RequestContext.of("user", principal.getName());
    }

    @Bean
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    UserDetailsService servletUsers() {
        return new InMemoryUserDetailsManager(users());
    }

    @Bean
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    ReactiveUserDetailsService reactiveUsers() {
        return new MapReactiveUserDetailsService(users());
    }

    private static List<UserDetails> users() {
        return Stream.of("user", "ann", OVERLONG_NAME)
                .map(name ->
                        User.withUsername(name).password(PASSWORDS.encode("pw")).build())
                .toList();
    }

    /** Runs in front of all other filters, so it sees what they leave on a pooled thread. */
    @Bean
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    FilterRegistrationBean<Filter> leakDetector() {
        FilterRegistrationBean<Filter> registration = new FilterRegistrationBean<>((request, response, chain) -> {
            try {
                chain.doFilter(request, response);
            } finally {
                leftOnThreads.add(RequestContext.current());
            }
        });
        registration.setOrder(Ordered.HIGHEST_PRECEDENCE);
        return registration;
    }

    @Bean
    NodeCustomizer patience() {
        return NodeCustomizer.entitySettings(Gate.class, settings -> settings.withAskTimeout(Duration.ofMinutes(2)));
    }

    @Bean
    PasswordEncoder passwords() {
        return PASSWORDS;
    }

    @Bean
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    SecurityFilterChain servletChain(HttpSecurity http) throws Exception {
        return http.authorizeHttpRequests(requests -> requests.requestMatchers(HttpMethod.OPTIONS, "/api/entities/**")
                        .permitAll()
                        .requestMatchers("/api/entities/Counter/public/*", "/error")
                        .permitAll()
                        .anyRequest()
                        .authenticated())
                .csrf(csrf -> csrf.ignoringRequestMatchers("/api/entities/**"))
                .httpBasic(Customizer.withDefaults())
                .addFilterBefore(new TokenFilter(), BasicAuthenticationFilter.class)
                .build();
    }

    @Bean
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    SecurityWebFilterChain reactiveChain(ServerHttpSecurity http) {
        return http.authorizeExchange(exchanges -> exchanges
                        .pathMatchers(HttpMethod.OPTIONS, "/api/entities/**")
                        .permitAll()
                        .pathMatchers("/api/entities/Counter/public/*")
                        .permitAll()
                        .anyExchange()
                        .authenticated())
                .csrf(csrf -> csrf.disable())
                .anonymous(Customizer.withDefaults())
                .httpBasic(Customizer.withDefaults())
                .build();
    }

    /** Like most hand-written token filters, it skips asynchronous dispatches and does not save the context. */
    private static final class TokenFilter extends OncePerRequestFilter {
        @Override
        protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
                throws ServletException, IOException {
            if ("valid".equals(request.getParameter("token"))) {
                SecurityContextHolder.getContext()
                        .setAuthentication(UsernamePasswordAuthenticationToken.authenticated("robot", "", List.of()));
            }
            chain.doFilter(request, response);
        }
    }

    @RestController
    static class Endpoints {
        private final Entities<Counter> counters;
        private final RequestContextResolver contexts;

        Endpoints(Entities<Counter> counters, RequestContextResolver contexts) {
            this.counters = counters;
            this.contexts = contexts;
        }

        @GetMapping("/current/{id}")
        CompletionStage<String> current(@PathVariable("id") String id, Entities<Counter> ofUser) {
            ofUser.get(id).tell(new Counter.Add(1));
            return CompletableFuture.supplyAsync(() -> ofUser.get(id))
                    .thenCompose(counter -> counter.ask(new Counter.GetContext()));
        }

        @GetMapping("/unbound")
        String unbound() {
            try {
                return counters.get("a").await(new Counter.GetContext());
            } catch (IllegalStateException refused) {
                return refused.getMessage();
            }
        }

        @GetMapping("/explicit")
        CompletionStage<String> explicit(RequestContext context) {
            return counters.get("a").withContext(context).ask(new Counter.GetContext());
        }

        @PostMapping("/api/entities/Counter/{id}/Increment")
        CompletionStage<Long> increment(@PathVariable("id") String id, Principal principal, IdempotentCall call) {
            EntityRef<Counter> counter = counters.get(id).withContext(contexts.contextOf(principal));
            return call.once(counter).ask(new Counter.Add(1));
        }

        /** It has no context, so only the principal distinguishes the callers. */
        @GetMapping("/keyed")
        CompletionStage<Long> keyed(IdempotentCall call) {
            return call.once(counters.get("keyed").withContext(RequestContext.empty()))
                    .ask(new Counter.Add(1));
        }

        @GetMapping("/failing")
        String fail() {
            throw new IllegalStateException("as requested");
        }

        @PostMapping("/api/entities/Counter/own/Add")
        String add() {
            return "the controller";
        }
    }
}
