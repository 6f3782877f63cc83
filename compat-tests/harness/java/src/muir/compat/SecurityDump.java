package muir.compat;

import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.quota.ClientQuotaFilter;

/** The ACLs, SCRAM users and client quotas of a cluster as sorted lines of text. */
final class SecurityDump {
    private SecurityDump() {}

    static void write(String bootstrap, Path file) throws Exception {
        var lines = new TreeSet<String>();
        try (var target = new Target(bootstrap, null);
             var out = new PrintWriter(Files.newBufferedWriter(file, StandardCharsets.UTF_8))) {
            target.admin.describeAcls(AclBindingFilter.ANY).values().get().forEach(acl -> lines.add(describe(acl)));
            target.admin.describeUserScramCredentials().all().get().forEach((user, description) ->
                description.credentialInfos().forEach(one -> lines.add("scram " + user + " " + one.mechanism() + " " + one.iterations())));
            target.admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get().forEach((entity, quotas) ->
                lines.add("quota " + new TreeMap<>(entity.entries()) + " " + new TreeMap<>(quotas)));
            lines.forEach(out::println);
        }
    }

    private static String describe(AclBinding acl) {
        return String.join(" ", "acl", acl.pattern().resourceType().name(), acl.pattern().patternType().name(), acl.pattern().name(),
            acl.entry().permissionType().name(), acl.entry().principal(), acl.entry().host(), acl.entry().operation().name());
    }
}
