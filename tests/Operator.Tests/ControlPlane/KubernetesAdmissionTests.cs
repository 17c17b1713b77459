using System.Text.Json.Nodes;
using k8s;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests which manifests a real API server accepts and rejects with the generated CRDs.</summary>
[Collection<ControlPlaneTests>]
[Tier2]
public sealed class KubernetesAdmissionTests(ControlPlane plane)
{
    readonly Manifests manifests = new(plane, plane.Namespace);

    public static TheoryData<string> Cases => AdmissionCase.All;

    public static TheoryData<string> Samples =>
        [.. Directory.GetFiles(Repository.At("crds", "examples"), "*.yaml").Select(path => Path.GetFileName(path))];

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_manifest_is_accepted_or_rejected_with_the_field_and_the_remedy(string json)
    {
        var expected = AdmissionCase.Parse(json);
        var error = await ErrorOfAsync(expected);
        if (expected.Rejected is null)
            Assert.True(error is null, error);
        else
            Assert.True(error?.Contains(expected.Rejected, StringComparison.Ordinal), error ?? "accepted");
    }

    [Theory]
    [MemberData(nameof(Samples))]
    public async Task Every_sample_is_accepted(string file)
    {
        var customResources = File.ReadAllText(Repository.At("crds", "examples", file))
            .Split("---\n")
            .Select(Yaml.Read<JsonObject>)
            .Where(item => (string?)item?["apiVersion"] == StoreCluster.ApiVersionText);
        foreach (var manifest in customResources)
        {
            manifest["metadata"]!.AsObject().Remove("namespace");
            Assert.Null(await manifests.ApplyAsync(manifest, dryRun: true));
        }
    }

    [Fact]
    public async Task No_other_version_is_served_that_could_bypass_validation()
    {
        var groups = await plane.Client.Apis.GetAPIVersionsAsync(TestContext.Current.CancellationToken);
        var versions = groups.Groups.Single(group => group.Name == "storecluster.io").Versions;
        Assert.Equal(StoreCluster.ApiVersionText, Assert.Single(versions).GroupVersion);
    }

    async Task<string?> ErrorOfAsync(AdmissionCase request)
    {
        var manifest = Manifests.Of(request.Kind, request.Name ?? "admitted", request.Spec);
        if (request.Old is null)
            return await manifests.ApplyAsync(manifest, dryRun: true);
        Assert.Null(await manifests.ApplyAsync(Manifests.Of(request.Kind, request.Name ?? "admitted", request.Old)));
        try
        {
            return await manifests.ApplyAsync(manifest, dryRun: true);
        }
        finally
        {
            await manifests.DeleteAsync(manifest);
        }
    }
}
