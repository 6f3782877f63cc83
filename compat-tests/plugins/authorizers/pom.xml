<!-- OPA's authorizer, which Apache Kafka loads in the side-by-side tests. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>muir</groupId>
  <artifactId>opa-jars</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.openpolicyagent.kafka</groupId>
      <artifactId>opa-authorizer</artifactId>
      <version>1.5.1</version>
    </dependency>
    <!-- The plug-in expects this from Kafka, which no longer has it. -->
    <dependency>
      <groupId>com.fasterxml.jackson.module</groupId>
      <artifactId>jackson-module-scala_2.13</artifactId>
      <version>2.21.1</version>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.8.1</version>
      </plugin>
    </plugins>
  </build>
</project>
