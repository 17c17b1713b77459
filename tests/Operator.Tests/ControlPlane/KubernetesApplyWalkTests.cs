using System.Text.Json.Nodes;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Runs random sequences of server-side applies on a real API server while the operator writes the status.
/// </summary>
[Soak(Shard.OperatorApi)]
[Collection<ControlPlaneTests>]
public sealed class KubernetesApplyWalkTests(ControlPlane plane, ITestOutputHelper output)
{
    const int Steps = 40;

    /// <summary>
    /// The number of edits that are made to the manifest before the cluster is created. These edits can set immutable
    /// fields.
    /// </summary>
    const int InitialEdits = 20;

    [Fact]
    public async Task After_every_apply_the_stored_spec_equals_the_manifest_plus_defaults()
    {
        var @namespace = await plane.CreateNamespaceAsync();
        await using var process = new OperatorProcess("one", @namespace);
        foreach (var seed in Seeds.For(fixedCount: 0, newCount: 2, soakCount: 20, regressions: 268572615))
            await WalkAsync(seed, new Manifests(plane, @namespace), process);
    }

    async Task WalkAsync(int seed, Manifests manifests, OperatorProcess process)
    {
        output.WriteLine(Seeds.Replay(seed));
        var edits = new ManifestEdits(new Random(seed));
        JsonObject Manifest(JsonObject spec) => Manifests.Of(nameof(StoreCluster), $"walk{seed}", spec);
        var (current, applied) = (new JsonObject(), 0);
        for (var step = -InitialEdits; step < Steps; step++)
        {
            var (description, spec) = edits.Next(current);
            var rejection = CrdAdmission.Rejection(spec, applied == 0 ? null : current);
            var error = await manifests.ApplyAsync(Manifest(spec), dryRun: step < 0 || rejection is not null);
            output.WriteLine($"{step}: {description}{(error is null ? "" : $": {error}")}");
            Assert.True(error is null || rejection is not null, $"a valid manifest was rejected: {error}");
            // The API server may accept an update that CrdAdmission rejects. If an update removes all fields of an
            // object, the object becomes null, which passes validation.
            Assert.True(
                error is not null || rejection is null || applied > 0,
                $"the API server accepted a manifest that CrdAdmission rejects: {rejection}"
            );
            if (rejection is not null)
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
}
