using System.Globalization;
using System.Text.Json.Nodes;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>Random walks with server-side apply on a real API server, while the operator writes the status.
/// APPLY_WALKS sets the number of walks, and APPLY_WALK_SEED the seed of the first.</summary>
[Collection<ControlPlaneTests>]
public sealed class KubernetesApplyWalkTests(ControlPlane plane, ITestOutputHelper output)
{
    const int Steps = 40;

    /// <summary>Edits before the cluster is created, which can set the immutable fields.</summary>
    const int InitialEdits = 20;

    [Fact]
    public async Task After_every_apply_the_stored_spec_equals_the_manifest_plus_defaults()
    {
        plane.Require();
        var @namespace = await plane.CreateNamespaceAsync();
        await using var process = new OperatorProcess("one", @namespace);
        foreach (var seed in Enumerable.Range(Setting("APPLY_WALK_SEED", 1), Setting("APPLY_WALKS", 2)))
            await WalkAsync(seed, new Manifests(plane, @namespace), process);
    }

    async Task WalkAsync(int seed, Manifests manifests, OperatorProcess process)
    {
        output.WriteLine($"replay with APPLY_WALK_SEED={seed} APPLY_WALKS=1");
        var edits = new ManifestEdits(new Random(seed));
        JsonObject Manifest(JsonObject spec) => Manifests.Of(nameof(StoreCluster), $"walk{seed}", spec);
        var (current, applied) = (new JsonObject(), 0);
        for (var step = -InitialEdits; step < Steps; step++)
        {
            var (what, spec) = edits.Next(current);
            var refusal = CrdAdmission.Refusal(spec, applied == 0 ? null : current);
            var error = await manifests.ApplyAsync(Manifest(spec), dryRun: step < 0 || refusal is not null);
            output.WriteLine($"{step}: {what}{(error is null ? "" : $": {error}")}");
            Assert.True(error is null || refusal is not null, $"a valid manifest is rejected: {error}");
            // An update can empty an invalid object into null, which is valid.
            Assert.True(error is not null || refusal is null || applied > 0, $"the filter disagrees: {refusal}");
            if (refusal is not null)
                continue;
            current = spec;
            if (step < 0)
                continue;
            applied++;
            var stored = await manifests.ReconciledAsync(Manifest(spec), process);
            Manifests.AssertStoredSpec(Manifest(spec), stored);
            Manifests.AssertOnlyUserOwnsSpec(stored);
        }

        Assert.True(applied >= Steps / 4, $"only {applied} of {Steps} edits were accepted");
        await manifests.DeleteAsync(Manifest(current));
    }

    static int Setting(string variable, int fallback) =>
        int.Parse(Environment.GetEnvironmentVariable(variable) ?? $"{fallback}", CultureInfo.InvariantCulture);
}
