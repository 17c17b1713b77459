using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Xunit;

namespace Kubernetes.Tests;

public sealed partial class KubernetesUndoTests
{
    [Fact]
    public async Task The_console_proxy_finds_a_deleted_namespace_and_restores_it_without_sending_Secret_data()
    {
        await cluster.RunAsync(
            "kubectl create namespace stall; kubectl -n stall create configmap menu --from-literal=tea=green;"
                + " kubectl -n stall create secret generic till --from-literal=pin=86427531;"
                + " kubectl delete namespace stall"
        );
        await using var console = await ConsoleProcess.StartAsync([
            $"--endpoints={cluster.Store[0].ClientUrl}",
            $"--kubeconfig={cluster.Kubeconfig}",
        ]);
        await console.OpenSessionAsync();
        var group = await DeletionAsync();
        Assert.Equal(("NAMESPACE_DELETION", "stall"), ((string?)group["type"], (string?)group["namespace"]));
        Assert.Contains(group["resources"]!.AsArray(), each => (string?)each!["resource"] == "secrets");

        var request = new JsonObject
        {
            ["prefix"] = (string?)group["prefix"],
            ["namespace"] = "stall",
            ["revision"] = (string?)group["restore_revision"],
            ["only_deleted"] = true,
        };
        var plan = await console.PostAsync("/local/restore/plan", request.ToJsonString());
        output.WriteLine(plan.Text);
        Assert.Contains("tea: green", (string?)Entry("menu")["after"], StringComparison.Ordinal);
        Assert.Contains("***", (string?)Entry("till")["after"], StringComparison.Ordinal);

        var apply = $$"""{"plan":"{{plan.Json["plan"]}}"}""";
        var progress = await console.PostAsync("/local/restore/apply", apply);
        output.WriteLine(progress.Text);
        Assert.Equal((true, null), ((bool?)progress.Json["result"]!["done"], progress.Json["result"]!["failed"]));
        var pin = (string)(await cluster.GetAsync("-n stall secret till"))["data"]!["pin"]!;
        Assert.Equal("86427531", Encoding.UTF8.GetString(Convert.FromBase64String(pin)));
        Assert.DoesNotContain(pin, plan.Text + progress.Text, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Conflict, (await console.PostAsync("/local/restore/apply", apply)).Status);

        JsonNode Entry(string name) => plan.Json["objects"]!.AsArray().Single(each => (string?)each!["name"] == name)!;

        async Task<JsonNode> DeletionAsync()
        {
            const string query = """{"key":"AA==","range_end":"AA==","namespace":"stall","deletions_only":true}""";
            var activity = await console.PostAsync("/v3/history/activity", query);
            output.WriteLine(activity.Text);
            return Assert.Single(activity.Json["result"]!["groups"]!.AsArray())!;
        }
    }
}
