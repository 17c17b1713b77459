using k8s.Models;
using Operator.Api;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests the default resources and compaction settings when the spec omits some or all of them.</summary>
public sealed class DefaultsTests
{
    [Theory]
    [InlineData("{}", "cpu 100m-1, memory 256Mi-512Mi", "cpu 10m-250m, memory 64Mi-512Mi")]
    [InlineData("{limits: {memory: 384Mi}}", "cpu 100m-1, memory -384Mi", "cpu 10m-250m, memory 64Mi-384Mi")]
    [InlineData("{limits: {cpu: 80m}}", "cpu -80m, memory 256Mi-512Mi", "cpu 8m-20m, memory 64Mi-512Mi")]
    [InlineData("{requests: {cpu: 2, memory: 4Gi}}", "cpu 2-, memory 4Gi-", "cpu 200m-, memory 64Mi-4Gi")]
    [InlineData("{requests: {memory: 128Mi}}", "cpu 100m-1, memory 128Mi-", "cpu 10m-250m, memory 64Mi-512Mi")]
    public void Default_resources_never_conflict_with_the_spec(string resources, string store, string agent)
    {
        var spec = Scenario.BackedUp(Scenario.Spec(1), "backups") with
        {
            Resources = Yaml.Read<ResourcesSpec>(resources),
        };
        Assert.Equal((store, agent), (Text(ContainerResources.Store(spec)), Text(ContainerResources.Agent(spec))));
    }

    [Theory]
    [InlineData("{}", null, "periodic 1h")]
    [InlineData("{}", 7200, "periodic 4h")]
    [InlineData("{autoCompaction: {retainSeconds: 600}}", null, "periodic 10m")]
    [InlineData("{autoCompaction: {retainRevisions: 1000}}", null, "revision 1000")]
    [InlineData("{autoCompaction: {disabled: true}}", null, "")]
    public void History_is_compacted_unless_compaction_is_disabled(
        string server,
        int? incrementalSeconds,
        string expected
    )
    {
        var spec = Scenario.BackedUp(Scenario.Spec(1), "backups");
        var arguments = ServerArguments.Build(
            spec with
            {
                Server = server == "{}" ? null : Yaml.Read<ServerSpec>(server),
                Backup = spec.Backup! with { IncrementalIntervalSeconds = incrementalSeconds },
            }
        );
        var values = arguments
            .Where(argument => argument.StartsWith("--auto-compaction-", StringComparison.Ordinal))
            .Select(argument => argument.Split('=')[1]);
        Assert.Equal(expected, string.Join(' ', values));
    }

    static string Text(V1ResourceRequirements resources)
    {
        string Range(string name) => $"{name} {Amount(resources.Requests, name)}-{Amount(resources.Limits, name)}";
        static string Amount(IDictionary<string, ResourceQuantity>? list, string name) =>
            list?.TryGetValue(name, out var quantity) == true ? quantity.ToString() : "";
        return $"{Range("cpu")}, {Range("memory")}";
    }
}
