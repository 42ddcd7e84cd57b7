// SPDX-License-Identifier: Apache-2.0
package com.example.context;

import dev.fanout.Append;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutInterceptor;
import dev.fanout.spring.boot.FanoutCustomizer;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import org.springframework.security.authentication.AuthenticationTrustResolverImpl;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.stereotype.Component;

// snippet: recipe-user-propagation
@Component
class UserPropagation implements FanoutCustomizer, FanoutInterceptor {
    @Override
    public void customize(FanoutBuilder<Connection> builder) {
        builder.interceptor(this);
    }

    @Override
    public Scope beforeAppend(List<Append> batch) {
        var user = SecurityContextHolder.getContext().getAuthentication();
        if (!new AuthenticationTrustResolverImpl().isAuthenticated(user)) {
            return null;
        }
        var roles = AuthorityUtils.authorityListToSet(user.getAuthorities());
        return new Scope() {
            @Override
            public Map<String, String> headers(Append append) {
                return Map.of("local-auth-user", user.getName(), "local-auth-roles", String.join("\n", roles));
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public Scope beforeDelivery(Delivery delivery) {
        var headers = delivery.events().get(0).headers();
        var context = SecurityContextHolder.createEmptyContext();
        if (delivery.events().size() == 1 && headers.containsKey("local-auth-user")) {
            var roles = headers.getOrDefault("local-auth-roles", "").lines().toList();
            context.setAuthentication(UsernamePasswordAuthenticationToken.authenticated(
                    headers.get("local-auth-user"), null, AuthorityUtils.createAuthorityList(roles)));
        }
        var previous = SecurityContextHolder.getContext();
        SecurityContextHolder.setContext(context);
        return () -> SecurityContextHolder.setContext(previous);
    }
}
// end
