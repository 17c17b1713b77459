using System.Text.Json.Nodes;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Deletes a random namespace, CRD or owner on a real API server, and restores it by its name alone.</summary>
[Soak(Shard.KubernetesUndo)]
public sealed class RandomUndoTests(UndoCluster cluster, ITestOutputHelper output) : IClassFixture<UndoCluster>
{
    const int DeletionsPerSeed = 6;

    /// <summary>A restore that races with the garbage collector may fail, and is then run again.</summary>
    const int MaxRunsInRace = 3;

    static readonly string[] Recreated = ["ReplicaSet", "Pod", "Endpoints", "EndpointSlice"];
    static readonly string[] Cascades = ["background", "background", "foreground", "orphan"];

    [Fact]
    public async Task Every_object_exists_again_or_is_named_as_omitted()
    {
        foreach (
            var seed in Seeds.For(
                fixedCount: 1,
                newCount: 1,
                soakCount: 4,
                regressions: [200466616, 854335902, 299839701]
            )
        )
        {
            output.WriteLine(Seeds.Replay(seed));
            var random = new Random(seed);
            var objects = new RandomObjects(cluster, seed, random);
            await objects.CreateAsync();
            for (var i = 0; i < DeletionsPerSeed; i++)
                await DeleteAndRestoreAsync(objects, random);
        }
    }

    async Task DeleteAndRestoreAsync(RandomObjects objects, Random random)
    {
        // The earlier objects have more dependents.
        var key = RandomObjects.KeyOf(objects.Created[random.Next(objects.Created.Count / 2)]);
        var (cascade, isRace, isCompacted) = (
            Cascades[random.Next(Cascades.Length)],
            random.Next(4) == 0,
            random.Next(2) == 0
        );
        output.WriteLine($"Delete {key}: {cascade}, race: {isRace}, compacted: {isCompacted}");
        var before = await SettleAsync(objects);
        var revision = await cluster.RevisionAsync();
        await cluster.RunAsync($"kubectl delete --cascade={cascade} --wait=false -f -", before[key].ToJsonString());
        if (!isRace)
            await SettleAsync(objects, mayDangle: true);
        if (isCompacted)
            await cluster.CompactAsync();

        var statuses = await cluster.RestoreAsync($"{UndoCluster.Prefix}{key} --yes", isRace ? null : 0);
        for (var run = 1; run < MaxRunsInRace && statuses.Any(each => each.Contains("failed")); run++)
            statuses = await cluster.RestoreAsync(
                $"{UndoCluster.Prefix}{key} --at {revision} --only-deleted --yes",
                exitCode: null
            );

        var after = await SettleAsync(objects);
        foreach (var (name, old) in before)
            if (Recreated.Contains($"{old["kind"]}") || $"{old["metadata"]!["name"]}" == "kube-root-ca.crt")
                Assert.True(after.ContainsKey(name) || statuses[name].SequenceEqual(["omit"]), $"{name} was not named");
            else
                AssertSame(name, old, after.GetValueOrDefault(name));
    }

    static void AssertSame(string name, JsonNode old, JsonNode? now)
    {
        Assert.True(now is not null, $"{name} is missing");
        foreach (var field in (string[])["spec", "data", "rules"])
            Assert.True(JsonNode.DeepEquals(old[field], now[field]), $"{name} differs:\n{old}\n{now}");
        // The earlier owners of an encrypted object that was never deleted cannot always be read. See the undo guide.
        if ($"{old["kind"]}" != "Secret" || UidOf(old) != UidOf(now))
            Assert.Equal(Owners(old), Owners(now));

        string Owners(JsonNode item) =>
            string.Join(
                ' ',
                OwnersOf(item)
                    .Select(owner => $"{owner["name"]}:{owner["controller"]}")
                    .Order(StringComparer.Ordinal)
                    .Prepend(name)
            );
    }

    /// <summary>Waits until the garbage collector has nothing left to do, and returns the objects.</summary>
    /// <param name="mayDangle">
    /// Whether objects may refer to a deleted CRD's objects, which it cannot always resolve.
    /// </param>
    static async Task<Dictionary<string, JsonNode>> SettleAsync(RandomObjects objects, bool mayDangle = false) =>
        await Wait.ForAsync(
            objects.ListAsync,
            found =>
            {
                var uids = found.Values.Select(UidOf).ToHashSet(StringComparer.Ordinal);
                return found.Values.All(item =>
                    item["metadata"]!["deletionTimestamp"] is null
                    && OwnersOf(item)
                        .All(owner => uids.Contains($"{owner["uid"]}") || (mayDangle && IsUnknown(owner, found)))
                );
            },
            TimeSpan.FromMinutes(4),
            "the garbage collector is idle",
            // A CRD can disappear between two requests.
            isTransient: _ => true
        );

    static bool IsUnknown(JsonNode owner, Dictionary<string, JsonNode> found) =>
        $"{owner["kind"]}" == "Offer"
        && !found.ContainsKey(
            $"apiextensions.k8s.io/customresourcedefinitions/offers.{$"{owner["apiVersion"]}".Split('/')[0]}"
        );

    static string UidOf(JsonNode item) => $"{item["metadata"]!["uid"]}";

    static IEnumerable<JsonNode> OwnersOf(JsonNode item) =>
        (item["metadata"]!["ownerReferences"]?.AsArray() ?? []).OfType<JsonNode>();
}
