using System.Text;
using Store.State.History;
using Store.State.Keyspaces;
using Xunit;

namespace Store.State.Tests;

public sealed class KubernetesKeyTests
{
    const string Protobuf = "k8s\0object",
        Encrypted = "k8s:enc:aescbc:v1:key1:data",
        Custom = """{"a":1,"apiVersion":"example.com/v1","kind":"Thing"}""";

    static KubernetesKey? Of(string key, string value) =>
        KubernetesKey.Of(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));

    [Theory]
    [InlineData("/registry/deployments/shop/web", Protobuf, "/registry/", "deployments.apps", "shop")]
    [InlineData("/a/services/specs/shop/web", Protobuf, "/a/", "services", "shop")]
    [InlineData("/a/minions/web", Protobuf, "/a/", "nodes", null)]
    [InlineData("/pods/shop/web", Protobuf, "/", "pods", "shop")]
    [InlineData("/kubernetes.io/secrets/shop/web", Encrypted, "/kubernetes.io/", "secrets", "shop")]
    [InlineData("/clusters/a.example/secrets/shop/web", Protobuf, "/clusters/a.example/", "secrets", "shop")]
    [InlineData("/a/configmaps/namespaces/web", Protobuf, "/a/", "configmaps", "namespaces")]
    [InlineData("/a/example.com/secrets/shop/web", Custom, "/a/", "secrets.example.com", "shop")]
    [InlineData("/a/b/example.com/things/web", Custom, "/a/b/", "things.example.com", null)]
    [InlineData("/a/secrets/shop/web", """{"kind":"Secret","apiVersion":"v1"}""", "/a/", "secrets", "shop")]
    [InlineData("/a/novelties/shop/web", "k8s\0\u001a\u0004shop", "/a/", "novelties", "shop")]
    [InlineData("/a/novelties/web", Protobuf, "/a/", "novelties", null)]
    public void An_object_is_identified_under_any_prefix(
        string key,
        string value,
        string prefix,
        string resource,
        string? space
    )
    {
        var found = Of(key, value)!;
        Assert.Equal(
            (prefix, resource, space, "web"),
            (found.Prefix, $"{found.Resource}", found.Namespace, found.Name)
        );
        Assert.Equal(key, found.ToString());
        Assert.Equal(found, KubernetesKey.Under(prefix, key));
        byte[] ofTenant = [.. Keyspace.PrefixOf(7), .. Encoding.UTF8.GetBytes(key)];
        Assert.Equal(found, KubernetesKey.Of(ofTenant, Encoding.UTF8.GetBytes(value)));
    }

    [Theory]
    [InlineData("/app/secrets/db/password", "hunter2")]
    [InlineData("/registry/pods/shop/web", """{"port":80}""")]
    [InlineData("/templates/web", Custom)]
    [InlineData("compact_rev_key", "12")]
    public void The_keys_of_other_applications_are_not_objects(string key, string value) => Assert.Null(Of(key, value));

    [Theory]
    [InlineData("/a/pods/default/web-1", true)]
    [InlineData("/a/replicasets/default/web-1", true)]
    [InlineData("/a/endpointslices/default/web", true)]
    [InlineData("/a/services/endpoints/default/web", true)]
    [InlineData("/a/events/default/web.1", true)]
    [InlineData("/a/leases/kube-node-lease/node-1", true)]
    [InlineData("/a/masterleases/10.0.0.1", true)]
    [InlineData("/a/ranges/serviceips", true)]
    [InlineData("/a/services/specs/default/web", false)]
    [InlineData("/a/podtemplates/default/web", false)]
    [InlineData("/a/deployments/default/pods", false)]
    public void Keys_with_runtime_state_that_Kubernetes_recreates_are_ephemeral(string key, bool isEphemeral) =>
        Assert.Equal(isEphemeral, Of(key, Protobuf)!.Resource.IsEphemeral);
}
