package dev.muster.spring.api;

import dev.muster.runtime.api.Caller;
import dev.muster.spring.NodeCustomizer;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.http.HttpMethod;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.crypto.bcrypt.BCryptPasswordEncoder;
import org.springframework.security.crypto.password.PasswordEncoder;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.authentication.www.BasicAuthenticationFilter;
import org.springframework.security.web.server.SecurityWebFilterChain;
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

    /** The last caller that the hook has seen for each entity id. */
    final Map<String, Caller> callers = new ConcurrentHashMap<>();

    @Bean
    NodeCustomizer api() {
        return node ->
                node.api(api -> api.expose(Counter.class, Counter.Add.class, Counter.GetId.class, Counter.Reset.class)
                        .exposeQueries(Counter.class, Counter.Get.class)
                        .expose(Gate.class, Gate.Pass.class)
                        .allowOrigins(ORIGIN)
                        .authorize(call -> {
                            callers.put(call.id(), call.caller());
                            return !call.id().equals("forbidden");
                        }));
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
        @PostMapping("/api/entities/Counter/own/Add")
        String add() {
            return "the controller";
        }
    }
}
