using System.Net;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Observers;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies that the list responses in a reconcile stay small, even if a tenant adds the operator's labels to large
/// objects.
/// </summary>
public sealed class LargeListTests
{
    [Fact]
    public async Task An_oversized_list_is_rejected_with_a_message_that_names_the_selector()
    {
        var server = new ScriptedServer().Then(
            HttpStatusCode.OK,
            List(Enumerable.Range(0, 10).Select(number => Item($"data-{number}", new string('a', 200 << 10))))
        );
        var response = await server.Api.ListAsync<V1PersistentVolumeClaim>(
            "shop",
            "storecluster.io/cluster=orders",
            fields: null,
            TestContext.Current.CancellationToken
        );
        Assert.Matches("PersistentVolumeClaim.*storecluster.io/cluster=orders.* 1 MiB", response.Error?.Detail);
    }

    [Fact]
    public async Task Only_labeled_Secrets_with_names_that_belong_to_the_cluster_are_kept()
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

    /// <summary>Until the cluster has a token, every reconcile lists the PVCs.</summary>
    [Fact]
    public void A_spec_that_was_never_valid_is_reconciled_every_ten_seconds()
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
