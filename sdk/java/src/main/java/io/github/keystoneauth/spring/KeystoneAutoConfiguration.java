package io.github.keystoneauth.spring;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.security.oauth2.server.resource.introspection.OpaqueTokenIntrospector;

/** Adds {@link KeystoneOutageFilter} to a Spring Boot application. */
@AutoConfiguration
@ConditionalOnClass(OpaqueTokenIntrospector.class)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
public class KeystoneAutoConfiguration {
  @Bean
  FilterRegistrationBean<KeystoneOutageFilter> keystoneOutageFilterRegistration(
      @Value("${spring.security.filter.order:-100}") int securityOrder) {
    var registration = new FilterRegistrationBean<>(new KeystoneOutageFilter());
    registration.setOrder(securityOrder - 1);
    return registration;
  }
}
