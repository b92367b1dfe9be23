package dev.muster.spring.shop;

import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** An application servlet at a path that would otherwise belong to the node's endpoints. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnProperty("shop.secured")
class OtherServlet {
    @Bean
    ServletRegistrationBean<HttpServlet> servletBelowMuster() {
        HttpServlet servlet = new HttpServlet() {
            @Override
            protected void doGet(HttpServletRequest request, HttpServletResponse response) {
                response.setStatus(200);
            }
        };
        return new ServletRegistrationBean<>(servlet, "/muster/servlet");
    }
}
