import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/** All commands of drivers.py, for the Java clients from 0.11 on, which have an AdminClient. */
public final class OldAdmin {
  public static void main(String[] arguments) throws Exception {
    if (List.of("produce", "consume").contains(arguments[0])) {
      OldClient.main(arguments);
      return;
    }
    try (AdminClient admin = AdminClient.create(OldClient.connection())) {
      run(admin, arguments[0], arguments[1]);
    }
  }

  private static void run(AdminClient admin, String command, String topic) throws Exception {
    AclBinding acl = new AclBinding(new Resource(ResourceType.TOPIC, topic),
        new AccessControlEntry("User:bob", "*", AclOperation.READ, AclPermissionType.ALLOW));
    switch (command) {
      case "create-topic" ->
          admin.createTopics(List.of(new NewTopic(topic, 2, (short) 1).configs(Map.of("retention.ms", "3600000")))).all().get();
      case "list-topics" -> admin.listTopics().names().get().forEach(name -> System.out.println("topic " + name));
      case "describe-config" -> {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        for (ConfigEntry entry : admin.describeConfigs(List.of(resource)).all().get().get(resource).entries()) {
          if (!entry.isDefault()) {
            System.out.println("config " + entry.name() + " " + entry.value());
          }
        }
      }
      case "create-acl" -> admin.createAcls(List.of(acl)).all().get();
      case "list-acls" -> print(admin.describeAcls(acl.toFilter()).values().get());
      case "delete-acl" -> print(admin.deleteAcls(List.of(acl.toFilter())).all().get());
      case "delete-topic" -> admin.deleteTopics(List.of(topic)).all().get();
      default -> throw new IllegalArgumentException(command);
    }
  }

  private static void print(Collection<AclBinding> acls) {
    acls.forEach(acl -> System.out.println("acl " + acl.resource().name() + " " + acl.entry().principal()));
  }
}
