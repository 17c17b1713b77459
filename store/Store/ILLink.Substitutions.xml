<!--
  KubernetesClient creates JSON serializers for all Kubernetes models when a client is constructed. The store sends only
  untyped requests, so these substitutions let Native AOT omit the serializers and the models. Otherwise, every member
  would unpack their type data into its memory at startup.
-->
<linker>
  <assembly fullname="KubernetesClient.Aot">
    <type fullname="k8s.KubernetesJson">
      <method signature="System.Void .cctor()" body="stub" />
      <method
        signature="System.Void AddJsonOptions(System.Action`1&lt;System.Text.Json.JsonSerializerOptions&gt;)"
        body="stub"
      />
    </type>
  </assembly>
</linker>
