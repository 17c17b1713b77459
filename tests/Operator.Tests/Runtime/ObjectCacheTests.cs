using k8s.Models;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Xunit;

namespace Operator.Tests;

public sealed class ObjectCacheTests
{
    readonly ObjectCache<V1Pod> store = new(pod =>
        pod.Metadata.Labels is { } labels ? new ObjectKey("shop", labels["of"]) : null
    );

    [Fact]
    public void An_object_is_never_replaced_by_an_older_version()
    {
        Assert.True(store.Upsert(Pod("a", 12)));
        Assert.False(store.Upsert(Pod("a", 11)));
        Assert.Equal("12", Get("a")!.Metadata.ResourceVersion);
    }

    [Fact]
    public void A_late_deletion_of_an_older_object_with_the_same_name_is_ignored()
    {
        store.Upsert(Pod("a", 20));
        store.Remove(Pod("a", 15));
        Assert.NotNull(Get("a"));
        store.Remove(Pod("a", 21));
        Assert.Null(Get("a"));
    }

    [Fact]
    public void A_refresh_changes_only_the_selected_objects_of_one_cluster_that_are_older_than_the_list()
    {
        foreach (var name in new[] { "changed", "deleted", "excluded" })
            store.Upsert(Pod(name, 10, "orders"));
        store.Upsert(Pod("newer", 21, "orders"));
        store.Upsert(Pod("other", 10, "billing"));
        store.Refresh(
            new ObjectKey("shop", "orders"),
            new Listing<V1Pod>([Pod("changed", 15, "orders"), Pod("excluded", 15, "orders")], "20", []),
            name => name != "excluded"
        );
        Assert.False(store.Upsert(Pod("deleted", 12, "orders")));
        Assert.Equal(
            ["changed 15", "excluded 10", "newer 21", "other 10"],
            store.All.Select(pod => $"{pod.Name()} {pod.ResourceVersion()}").Order(StringComparer.Ordinal)
        );
    }

    /// <summary>The watch event can arrive before the response to the operator's own write.</summary>
    [Fact]
    public void A_stale_response_does_not_restore_a_deleted_object()
    {
        store.Upsert(Pod("a", 12));
        store.Remove(Pod("a", 14));
        Assert.False(store.Upsert(Pod("a", 13)));
        Assert.Null(Get("a"));
        // A stale response is also ignored if the deleted object was never cached, or if a relist has removed the
        // object.
        store.Remove(Pod("b", 14));
        Assert.False(store.Upsert(Pod("b", 13)));
        store.Upsert(Pod("c", 15));
        store.Replace([], "20");
        Assert.False(store.Upsert(Pod("c", 16)));
        Assert.True(store.Upsert(Pod("a", 21)));
        Assert.True(store.Upsert(Pod("a", 22)));
    }

    /// <summary>The response to the operator's own write can arrive before the watch event.</summary>
    [Fact]
    public void An_object_that_exceeds_the_quota_is_removed_from_the_cache()
    {
        store.Upsert(Pod("a", 12));
        var error = new Unreadable("Pod", new ObjectKey("shop", "a"), "12", Cluster: null, "over quota");
        store.Reject(error);
        Assert.NotNull(Get("a"));
        store.Reject(error with { OverQuota = true });
        Assert.Null(Get("a"));
    }

    [Fact]
    public void A_list_removes_the_objects_that_it_does_not_contain_unless_they_are_newer()
    {
        store.Upsert(Pod("old", 5));
        store.Upsert(Pod("own-write", 30));
        var gone = store.Replace([Pod("listed", 7)], "20");
        Assert.Equal(["old"], gone.Select(pod => pod.Metadata.Name));
        Assert.NotNull(Get("own-write"));
        Assert.NotNull(Get("listed"));
    }

    [Fact]
    public void Objects_are_listed_by_owner_in_name_order()
    {
        store.Upsert(Pod("b", 1, "orders"));
        store.Upsert(Pod("a", 2, "orders"));
        store.Upsert(Pod("c", 3, "other"));
        Assert.Equal(["a", "b"], store.OwnedBy(new ObjectKey("shop", "orders")).Select(pod => pod.Metadata.Name));
        store.Upsert(Pod("a", 4, "other"));
        Assert.Equal(["b"], store.OwnedBy(new ObjectKey("shop", "orders")).Select(pod => pod.Metadata.Name));
    }

    V1Pod? Get(string name) => store.Get(new ObjectKey("shop", name));

    static V1Pod Pod(string name, int version, string? owner = null) =>
        new()
        {
            Metadata = new V1ObjectMeta
            {
                Name = name,
                NamespaceProperty = "shop",
                ResourceVersion = $"{version}",
                Labels = owner is null ? null : new Dictionary<string, string> { ["of"] = owner },
            },
        };
}
