using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Preflight;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests the findings of <c>kubectl storecluster check</c>. A member has a memory limit of 512Mi.</summary>
public sealed class NamespaceCheckTests
{
    const string Storage = "'storage':{'size':'1Gi','storageClassName':'fast'}";

    [Theory]
    [InlineData("{'type':'Container','max':{'memory':'512Mi'}}", "", null)]
    [InlineData("{'type':'Container','max':{'memory':'256Mi'}}", "", "store: it needs a memory limit of at most 256Mi")]
    [InlineData("{'type':'Container','min':{'cpu':'200m'}}", "", "at least 200m; change spec.resources")]
    [InlineData("{'type':'Container','maxLimitRequestRatio':{'cpu':'4'}}", "", "at most 4 times the request")]
    [InlineData("{'type':'Pod','max':{'memory':'500Mi'}}", "", "rejects the pods")]
    [InlineData("{'type':'PersistentVolumeClaim','min':{'storage':'2Gi'}}", "", "change spec.storage.size")]
    [InlineData(
        "{'type':'Container','default':{'memory':'1Gi'}}",
        ",'resources':{'requests':{'memory':'2Gi'}}",
        "the memory request exceeds the default limit of 1024Mi"
    )]
    public void A_LimitRange_that_would_reject_a_pod_or_a_volume_is_an_error(string item, string spec, string? error)
    {
        var range = Parse<V1LimitRange>($"{{'metadata':{{'name':'strict'}},'spec':{{'limits':[{item}]}}}}");
        AssertFinding(Check(spec, new([range], [], [], [])), isError: true, error);
    }

    [Theory]
    [InlineData("'limits.memory':'2Gi'", "'limits.memory':'512Mi'", true, null)]
    [InlineData("'limits.memory':'2Gi'", "'limits.memory':'1Gi'", true, "1024Mi of limits.memory for this cluster")]
    [InlineData("'pods':'2'", "", true, "the pods need 3")]
    [InlineData("'requests.storage':'2Gi'", "", true, "the volumes need 3072Mi")]
    [InlineData("'requests.storage':'5Gi'", "", false, "an in-place restore needs 6144Mi")]
    [InlineData("'requests.storage':'6Gi'", "", false, null)]
    [InlineData("'fast.storageclass.storage.k8s.io/persistentvolumeclaims':'2'", "", true, "the volumes need 3")]
    [InlineData("'slow.storageclass.storage.k8s.io/persistentvolumeclaims':'0'", "", true, null)]
    public void A_quota_must_fit_all_members_and_should_fit_a_restore(
        string hard,
        string used,
        bool isError,
        string? expected
    ) => AssertFinding(Check("", new([], [Quota(hard, used)], [], [])), isError, expected);

    [Fact]
    public void A_quota_for_limits_rejects_a_container_that_has_only_a_request() =>
        AssertFinding(
            Check(",'resources':{'requests':{'cpu':'1'}}", new([], [Quota("'limits.cpu':'100'", "")], [], [])),
            isError: true,
            "container store, which has no limits.cpu"
        );

    [Fact]
    public void Backup_agents_in_their_own_pods_count_toward_a_quota() =>
        AssertFinding(
            Check(
                ",'backup':{'unencrypted':true,'target':{'volume':{'claimName':'backups'}}}",
                new([], [Quota("'pods':'5'", "")], [], [])
            ),
            isError: true,
            "the pods need 6"
        );

    [Theory]
    [InlineData(3, null)]
    [InlineData(2, "the pods need 3")]
    public void Existing_pods_need_no_more_quota_unless_it_was_lowered_below_them(int hard, string? expected)
    {
        var quota = Quota($"'pods':'{hard}'", "'pods':'3'");
        AssertFinding(Check("", new([], [quota], [Pod(1), Pod(2), Pod(3)], [])), isError: true, expected);
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(6, true)]
    public void Only_the_volumes_of_current_members_are_reused(int firstClaim, bool isError)
    {
        var quota = Quota("'persistentvolumeclaims':'3'", "'persistentvolumeclaims':'3'");
        var claims = Enumerable
            .Range(firstClaim, 3)
            .Select(number => new V1PersistentVolumeClaim
            {
                Metadata = new() { Name = $"data-orders-{number}-0" },
                Spec = new(),
            });
        AssertFinding(Check("", new([], [quota], [], [.. claims])), isError, "persistentvolumeclaims");
    }

    [Theory]
    [InlineData("backup-agent", "https://s3.example", "proxy:3128", null)]
    [InlineData("backup-agent", "https://10.1.2.3", "proxy:3128", null)]
    [InlineData("backup-agent", "https://minio.storage.svc", "proxy:3128", null)]
    [InlineData("backup-agent", "https://minio:9000", "u:secret@proxy:3128", "proxy proxy:3128; add minio to NO_PROXY")]
    [InlineData("backup-agent", "https://minio.storage.svc.corp", "proxy:3128", "add minio.storage.svc.corp to")]
    [InlineData("backup-agent", "https://s3.example", "ftp://u:secret@proxy", "HTTPS_PROXY of container backup-agent")]
    [InlineData("store", "https://s3.example", "proxy:3128", "set the proxy variables for container backup-agent")]
    public void Proxy_variables_that_misroute_backups_are_a_warning_also_if_a_webhook_added_them(
        string container,
        string endpoint,
        string proxy,
        string? expected
    )
    {
        var backup = $",'backup':{{'unencrypted':true,'target':{{'s3':{{'bucket':'b','endpoint':'{endpoint}'}}}}}}";
        var env = $"[{{'name':'HTTPS_PROXY','value':'{proxy}'}},{{'name':'NO_PROXY','value':'10.0.0.0/8'}}]";
        var containers =
            $"{{'containers':[{{'name':'{container}','env':{env}}}],"
            + $"'initContainers':[{{'name':'restore','env':{env}}}]}}";
        var injected = Pod(1);
        injected.Spec = Parse<V1PodSpec>(containers);

        var findings = Check($"{backup},'podTemplate':{{'spec':{containers}}}", new([], [], [], []));

        AssertFinding(findings, isError: false, expected);
        Assert.DoesNotContain(findings, finding => finding.Message.Contains("secret", StringComparison.Ordinal));
        Assert.Equal(findings, Check(backup, new([], [], [injected], [])));
    }

    [Fact]
    public void A_proxy_for_the_agent_alone_is_a_warning_about_restores() =>
        AssertFinding(
            Check(
                ",'backup':{'unencrypted':true,'target':{'s3':{'bucket':'b'}}},'podTemplate':{'spec':{'containers':"
                    + "[{'name':'backup-agent','env':[{'name':'https_proxy','value':'proxy:3128'}]}]}}",
                new([], [], [], [])
            ),
            isError: false,
            "set the proxy variables for init container restore"
        );

    static void AssertFinding(List<Finding> findings, bool isError, string? expected)
    {
        if (expected is null)
        {
            Assert.Empty(findings);
            return;
        }
        Assert.Contains(expected, Assert.Single(findings).Message, StringComparison.Ordinal);
        Assert.Equal(isError, findings[0].IsError);
    }

    static List<Finding> Check(string spec, NamespaceObjects objects)
    {
        const string Metadata = "'metadata':{'name':'orders','namespace':'shop','uid':'1'}";
        var members = Enumerable.Range(3, 3).Select(number => $"{{'name':'orders-{number}','state':'Ready'}}");
        var status = $"'status':{{'members':[{string.Join(',', members)}]}}";
        var cluster = Parse<StoreCluster>($"{{{Metadata},'spec':{{{Storage}{spec}}},{status}}}");
        return NamespaceCheck.Run(Planner.Features, cluster, objects);
    }

    static V1ResourceQuota Quota(string hard, string used) =>
        Parse<V1ResourceQuota>(
            $"{{'metadata':{{'name':'team'}},'spec':{{'hard':{{{hard}}}}},'status':{{'used':{{{used}}}}}}}"
        );

    static V1Pod Pod(int number) =>
        new()
        {
            Metadata = new() { Name = $"orders-{number}-0" },
            Spec = new() { Containers = [] },
        };

    static T Parse<T>(string json) => KubernetesJson.Deserialize<T>(json.Replace('\'', '"'));
}
