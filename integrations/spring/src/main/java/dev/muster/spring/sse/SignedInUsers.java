package dev.muster.spring.sse;

import java.security.Principal;
import org.jspecify.annotations.Nullable;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.util.ClassUtils;

/** Identifies the users of Spring Security, which need not be on the class path. */
public final class SignedInUsers {
    private static final boolean HAS_SECURITY = ClassUtils.isPresent(
            "org.springframework.security.core.context.SecurityContext", SignedInUsers.class.getClassLoader());

    private SignedInUsers() {}

    /** WebFlux reports the placeholder for an anonymous user as a principal. */
    public static boolean isAnonymous(Principal principal) {
        return HAS_SECURITY && principal instanceof AnonymousAuthenticationToken;
    }

    static @Nullable String nameIn(@Nullable Object securityContext) {
        if (HAS_SECURITY && securityContext instanceof SecurityContext context) {
            var user = context.getAuthentication();
            return user == null ? null : user.getName();
        }
        return null;
    }
}
