using System.Text.Json;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Xunit;

namespace Operator.Tests;

public sealed class CacheQuotaTests
{
    const int MiB = 1 << 20;

    /// <summary>Each within its own limit: all together they would end the operator for everybody.</summary>
    [Fact]
    public void Four_tenants_fill_their_namespaces_and_a_fifth_with_little_finds_room()
    {
        var room = new CacheQuota(MiB);
        var kept = new[] { "a", "b", "c", "d" }.Sum(tenant =>
            Enumerable.Range(0, 20).Count(number => IsTaken(room, tenant, number, MiB / 20))
        );
        Assert.InRange(kept, 20, 50);
        Assert.True(IsTaken(room, "e", 0, MiB / 40));
    }

    /// <summary>What is wrong with each would take more memory than all that is kept.</summary>
    [Fact]
    public void A_tenant_makes_thousands_of_small_objects_and_only_some_are_told_that_there_is_no_room()
    {
        var room = new CacheQuota(MiB / 16);
        Reading<StoreBackup> Take(int number)
        {
            using var backup = JsonDocument.Parse(
                $$$$"""{"metadata":{"name":"b-{{{{number}}}}","namespace":"a"},"spec":{"clusterRef":{"name":"c"}}}"""
            );
            return room.Take(ObjectReader.Read<StoreBackup>(backup.RootElement), backup.RootElement);
        }

        var first = Enumerable.Range(0, 2 * CacheQuota.MaxReported).Select(Take).ToList();
        Assert.NotNull(first[0].Object);
        Assert.Equal(CacheQuota.MaxReported, first.Count(read => read.Flaw is { OverQuota: true }));
        Assert.Equal(new Reading<StoreBackup>(null, null), first[^1]);
        Assert.True(room.HasUnreported<StoreBackup>("a"));
        Assert.False(room.HasUnreported<StoreBackup>("b"));
        Assert.False(room.HasUnreported<StoreRestore>(null));
        // The next list tells of others when some are gone.
        room.ResetRejections<StoreBackup>(null);
        Assert.False(room.HasUnreported<StoreBackup>(null));
        Assert.NotNull(Take(2 * CacheQuota.MaxReported).Flaw);
    }

    static bool IsTaken(CacheQuota room, string @namespace, int number, int bytes)
    {
        using var pod = JsonDocument.Parse(
            $$$"""
            {"metadata":{
              "name":"pod-{{{number}}}",
              "namespace":"{{{@namespace}}}",
              "annotations":{"a":"{{{new string('a', bytes)}}}"}
            }}
            """
        );
        return room.Take(ObjectReader.Read<V1Pod>(pod.RootElement), pod.RootElement).Object is not null;
    }
}
