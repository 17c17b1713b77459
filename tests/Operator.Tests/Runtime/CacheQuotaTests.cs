using System.Text.Json;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Xunit;

namespace Operator.Tests;

public sealed class CacheQuotaTests
{
    const int MiB = 1 << 20;

    /// <summary>
    /// Each tenant stays within its own quota. Without a total limit, the tenants together would still exhaust the
    /// operator's memory.
    /// </summary>
    [Fact]
    public void A_small_tenant_is_admitted_after_four_tenants_have_filled_their_namespaces()
    {
        var quota = new CacheQuota(MiB);
        var admitted = new[] { "a", "b", "c", "d" }.Sum(tenant =>
            Enumerable.Range(0, 20).Count(number => IsAdmitted(quota, tenant, number, MiB / 20))
        );
        Assert.InRange(admitted, 20, 50);
        Assert.True(IsAdmitted(quota, "e", 0, MiB / 40));
    }

    /// <summary>Storing an error for every rejected object would use more memory than the cache itself.</summary>
    [Fact]
    public void Only_a_limited_number_of_objects_over_the_quota_are_reported()
    {
        var quota = new CacheQuota(MiB / 16);
        Decoded<StoreBackup> Admit(int number)
        {
            using var backup = JsonDocument.Parse(
                $$$$"""{"metadata":{"name":"b-{{{{number}}}}","namespace":"a"},"spec":{"clusterRef":{"name":"c"}}}"""
            );
            return quota.Admit(ObjectReader.Read<StoreBackup>(backup.RootElement), backup.RootElement);
        }

        var first = Enumerable.Range(0, 2 * CacheQuota.MaxReported).Select(Admit).ToList();
        Assert.NotNull(first[0].Object);
        Assert.Equal(CacheQuota.MaxReported, first.Count(read => read.Error is { OverQuota: true }));
        Assert.Equal(new Decoded<StoreBackup>(null, null), first[^1]);
        Assert.True(quota.HasUnreported<StoreBackup>("a"));
        Assert.False(quota.HasUnreported<StoreBackup>("b"));
        Assert.False(quota.HasUnreported<StoreRestore>(null));
        // After a relist, different objects can be reported, because some of the reported objects may have been deleted
        // in the meantime.
        quota.ResetRejections<StoreBackup>(null);
        Assert.False(quota.HasUnreported<StoreBackup>(null));
        Assert.NotNull(Admit(2 * CacheQuota.MaxReported).Error);
    }

    static bool IsAdmitted(CacheQuota quota, string @namespace, int number, int bytes)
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
        return quota.Admit(ObjectReader.Read<V1Pod>(pod.RootElement), pod.RootElement).Object is not null;
    }
}
