package dev.muster.spring.shop;

import dev.muster.spring.MusterRequests;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.provisioning.InMemoryUserDetailsManager;
import org.springframework.security.web.SecurityFilterChain;

/** The security configuration from docs/reference/spring.md, plus two users. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnProperty("shop.secured")
class ShopSecurity {
    @Bean
    @Order(1)
    SecurityFilterChain musterChain(HttpSecurity http) throws Exception {
        return http.securityMatcher(MusterRequests.withToken())
                .authorizeHttpRequests(requests -> requests.anyRequest().permitAll())
                .csrf(csrf -> csrf.disable())
                .build();
    }

    @Bean
    SecurityFilterChain applicationChain(HttpSecurity http) throws Exception {
        return http.authorizeHttpRequests(requests -> requests.requestMatchers("/actuator/health/**")
                        .permitAll()
                        .requestMatchers(MusterRequests.toPages())
                        .hasRole("OPERATOR")
                        .anyRequest()
                        .authenticated())
                .formLogin(Customizer.withDefaults())
                .httpBasic(Customizer.withDefaults())
                .build();
    }

    @Bean
    UserDetailsService users() {
        return new InMemoryUserDetailsManager(
                User.withUsername("operator")
                        .password("{noop}pw")
                        .roles("OPERATOR")
                        .build(),
                User.withUsername("customer")
                        .password("{noop}pw")
                        .roles("CUSTOMER")
                        .build());
    }
}
