using System.Text.Json.Nodes;
using Store.Kubernetes.Undo;
using Xunit;

namespace Store.Server.Tests;

public sealed class ResourceSelectorTests
{
    static readonly NamedType[] Types =
    [
        Type("", """{"name":"services","kind":"Service","shortNames":["svc","deployment"],"categories":["all"]}"""),
        Type("apps", """{"name":"deployments","kind":"Deployment","shortNames":["deploy"],"categories":["all"]}"""),
        Type("serving.knative.dev", """{"plural":"services","singular":"service","kind":"Service"}"""),
    ];

    [Theory]
    [InlineData("deploy/web", "deployments.apps/web")]
    [InlineData("deployment", "deployments.apps")]
    [InlineData("Deployment.v1.apps/a.b", "deployments.apps/a.b")]
    [InlineData("service", "services")]
    [InlineData("services.v1.", "services")]
    [InlineData("service.serving", "services.serving.knative.dev")]
    [InlineData("all", "services,deployments.apps")]
    [InlineData("deployments.app", null)]
    [InlineData("deplyo/web", null)]
    [InlineData("", null)]
    public void A_name_resolves_as_in_kubectl(string text, string? expected) =>
        Assert.Equal(expected, ResourceSelector.Resolve(text, Types)?.ToString());

    static NamedType Type(string group, string names) =>
        NamedType.Of(group, "v1", isNamespaced: true, JsonNode.Parse(names));
}
