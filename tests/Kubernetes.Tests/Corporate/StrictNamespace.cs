namespace Kubernetes.Tests;

/// <summary>
/// Gives a namespace the rules of a company's cluster: the <c>restricted</c> Pod Security Standard, a LimitRange, a
/// ResourceQuota, and proxy variables in every container.
/// </summary>
static class StrictNamespace
{
    /// <summary>The API server flags that enable the policy which adds the proxy variables.</summary>
    public const string ApiServerArguments =
        "--feature-gates=MutatingAdmissionPolicy=true --runtime-config=admissionregistration.k8s.io/v1beta1=true";

    /// <summary>The security context that a test's own container needs, as YAML in flow style.</summary>
    public const string SecurityContext =
        "{runAsNonRoot: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]},"
        + " seccompProfile: {type: RuntimeDefault} }";

    /// <summary>Nothing listens at this address of a pod, so every proxied connection fails.</summary>
    public const string Proxy = "http://127.0.0.1:9";

    /// <summary>The default of GKE Autopilot.</summary>
    public const string EphemeralStorage = "1Gi";

    const string PolicyLabel = "pod-security.kubernetes.io/enforce";

    /// <summary>Installs the policy that adds the proxy variables, as a company's webhook would.</summary>
    public static Task InstallAsync() =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: admissionregistration.k8s.io/v1beta1
            kind: MutatingAdmissionPolicy
            metadata: {name: proxy}
            spec:
              reinvocationPolicy: Never
              matchConstraints:
                namespaceSelector: {matchLabels: { {{PolicyLabel}}: restricted} }
                resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
              mutations: [{{AddVariables("containers")}}, {{AddVariables("initContainers")}}]
            ---
            apiVersion: admissionregistration.k8s.io/v1beta1
            kind: MutatingAdmissionPolicyBinding
            metadata: {name: proxy}
            spec: {policyName: proxy}
            """
        );

    /// <summary>Creates the namespace if it does not exist, and waits until it admits pods.</summary>
    public static async Task CreateAsync(string name)
    {
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: v1
            kind: Namespace
            metadata: {name: {{name}}, labels: { {{PolicyLabel}}: restricted} }
            ---
            apiVersion: v1
            kind: ResourceQuota
            metadata: {name: strict, namespace: {{name}} }
            spec:
              hard: {pods: 40, persistentvolumeclaims: 40, requests.storage: 200Gi, requests.cpu: 16,
                requests.memory: 32Gi, limits.memory: 64Gi}
            """
        );
        await LimitAsync(name, EphemeralStorage);
        await Kubectl.RunAsync("wait", "quota/strict", "-n", name, "--for=jsonpath={.status.used.pods}");
    }

    /// <summary>Sets the LimitRange, which applies to the pods that are created afterward.</summary>
    public static Task LimitAsync(string name, string ephemeralStorage) =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: v1
            kind: LimitRange
            metadata: {name: strict, namespace: {{name}} }
            spec:
              limits:
                - type: Container
                  default: {memory: 1Gi, ephemeral-storage: {{ephemeralStorage}} }
                  defaultRequest: {cpu: 10m, memory: 32Mi, ephemeral-storage: 50Mi}
            """
        );

    /// <summary>Removes the security standard and the proxy variables for the pods that follow.</summary>
    public static Task RelaxAsync(string name) => Kubectl.RunAsync("label", "namespace", name, $"{PolicyLabel}-");

    /// <summary>NO_PROXY has the usual entries, which do not cover names that end in .svc.</summary>
    static string AddVariables(string containers)
    {
        (string Name, string Value)[] variables =
        [
            ("HTTP_PROXY", Proxy),
            ("HTTPS_PROXY", Proxy),
            ("NO_PROXY", "10.0.0.0/8,.cluster.local"),
        ];
        var type = $"Object.spec.{containers}";
        var env = variables.Select(each => $"{type}.env{{name: '{each.Name}', value: '{each.Value}'}}");
        var container = $"{type}{{name: each.name, env: [{string.Join(", ", env)}]}}";
        var spec = $"Object.spec{{{containers}: object.spec.?{containers}.orValue([]).map(each, {container})}}";
        return $$"""{patchType: ApplyConfiguration, applyConfiguration: {expression: "Object{spec: {{spec}} }"} }""";
    }
}
