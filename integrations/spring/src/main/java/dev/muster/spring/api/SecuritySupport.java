package dev.muster.spring.api;

import jakarta.servlet.http.HttpServletRequest;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.web.context.RequestAttributeSecurityContextRepository;
import org.springframework.util.ClassUtils;

/** The adapters' use of Spring Security, which need not be on the class path. */
final class SecuritySupport {
    private static final boolean IS_PRESENT = ClassUtils.isPresent(
            "org.springframework.security.web.SecurityFilterChain", SecuritySupport.class.getClassLoader());

    private SecuritySupport() {}

    /**
     * Keeps the caller authenticated for the dispatch that writes the response. Hand-written token filters usually skip
     * that dispatch, and Spring Security would then answer 401 or 403 to a request that has taken effect.
     */
    static void keepAuthentication(HttpServletRequest request) {
        if (IS_PRESENT && request.getUserPrincipal() != null) {
            request.setAttribute(
                    RequestAttributeSecurityContextRepository.DEFAULT_REQUEST_ATTR_NAME,
                    SecurityContextHolder.getContext());
        }
    }
}
