using System.Net;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Observers;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>A tenant gives the operator's labels to what is large: what one pass lists stays small.</summary>
public sealed class LargeListTests
{
    [Fact]
    public async Task A_list_that_would_fill_the_memory_is_refused_and_says_what_to_delete()
    {
        var server = new ScriptedServer().Then(
            HttpStatusCode.OK,
            List(Enumerable.Range(0, 10).Select(number => Item($"data-{number}", new string('a', 200 << 10))))
        );
        var answer = await server.Api.ListAsync<V1PersistentVolumeClaim>(
            "shop",
            "storecluster.io/cluster=orders",
            fields: null,
            TestContext.Current.CancellationToken
        );
        Assert.Equal(
            "the PersistentVolumeClaims with storecluster.io/cluster=orders have more than 1 MiB together;"
                + " delete those that are not the operator's",
            answer.Error?.Detail
        );
    }

    [Fact]
    public async Task Of_the_Secrets_with_the_label_only_those_with_a_name_of_the_clusters_are_kept()
    {
        var server = new ScriptedServer().Then(
            HttpStatusCode.OK,
            List([Item("orders-client-tls", "a"), Item("novel", "a")])
        );
        var view = await new CertificateObserver(server.Api).AddToAsync(
            new World().Spec(spec => spec with { Tls = new TlsSpec { Client = new ClientTlsSpec() } }).View(),
            TestContext.Current.CancellationToken
        );
        Assert.Equal("orders-client-tls", Assert.Single(view.Secrets).Metadata.Name);
        Assert.Empty(view.Tls.ExternalSecrets);
    }

    /// <summary>Until it has a name of its own, each pass lists the volume claims.</summary>
    [Fact]
    public void A_spec_that_was_never_valid_is_looked_at_every_ten_seconds()
    {
        using var simulation = new Simulation();
        simulation.Apply(Scenario.Cluster, InvalidSpecs.Of(Scenario.Spec(3)));
        simulation.Run(TimeSpan.FromSeconds(10));
        int Lists() => simulation.Table.Reads.GetValueOrDefault("persistentvolumeclaims");
        var before = Lists();
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.InRange(Lists() - before, 1, 12);
    }

    static string List(IEnumerable<string> items) =>
        $$$"""{"metadata":{"resourceVersion":"10"},"items":[{{{string.Join(',', items)}}}]}""";

    static string Item(string name, string text) =>
        $$$"""
            {"metadata":{
              "name":"{{{name}}}",
              "namespace":"shop",
              "labels":{"app.kubernetes.io/managed-by":"store-operator"},
              "annotations":{"a":"{{{text}}}"}
            }}
            """;
}
