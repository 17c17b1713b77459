namespace Kubernetes.Tests;

/// <summary>The image and the manifests of an etcd that runs in a pod, and of an application that uses it.</summary>
static class EtcdWorkload
{
    const string Image = "localhost/upstream-etcd:3.5";

    public static async Task LoadImageAsync()
    {
        var archive = Path.Combine(Path.GetTempPath(), $"etcd-{Guid.NewGuid():n}.tar");
        try
        {
            string[] programs = [Binaries.Etcd, Binaries.Etcdctl, "/bin/sleep"];
            Shell.Run(Repository.At("tests/environments/images/pack"), [Image, archive, .. programs]).Succeeded();
            var limit = TimeSpan.FromMinutes(3);
            (await Shell.RunAsync(Repository.At(".ci/demo"), ["load", archive], null, limit)).Succeeded();
        }
        finally
        {
            File.Delete(archive);
        }
    }

    /// <summary>Returns a StatefulSet and a Service with the port and volume names of Bitnami's chart.</summary>
    public static string Server(string name) =>
        $$"""
            apiVersion: v1
            kind: Service
            metadata: {name: {{name}} }
            spec:
              selector: {app: {{name}} }
              ports: [{name: client, port: 2379, targetPort: client}]
            ---
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: {name: {{name}} }
            spec:
              serviceName: {{name}}
              selector: {matchLabels: {app: {{name}} } }
              template:
                metadata: {labels: {app: {{name}} } }
                spec:
                  containers:
                    - name: etcd
                      image: {{Image}}
                      args:
                        - --data-dir=/data/etcd
                        - --listen-client-urls=http://0.0.0.0:2379
                        - --advertise-client-urls=http://{{name}}:2379
                      ports: [{name: client, containerPort: 2379}]
                      readinessProbe: {tcpSocket: {port: client}, periodSeconds: 1}
                      volumeMounts: [{name: data, mountPath: /data}]
              volumeClaimTemplates:
                - metadata: {name: data}
                  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi} } }
            """;

    /// <summary>Returns the Deployment "application", in whose pod etcdctl connects to the endpoint.</summary>
    /// <param name="rootSecret">The Secret with the root password, or <c>null</c> without authentication.</param>
    public static string Application(string endpoint, string? rootSecret = null) =>
        $$"""
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: application}
            spec:
              strategy: {type: Recreate}
              selector: {matchLabels: {app: application} }
              template:
                metadata: {labels: {app: application} }
                spec:
                  terminationGracePeriodSeconds: 1
                  containers:
                    - name: application
                      image: {{Image}}
                      command: [sleep, infinity]
                      env:
                        - {name: ETCDCTL_COMMAND_TIMEOUT, value: 30s}
                        - {name: ETCDCTL_DIAL_TIMEOUT, value: 30s}
                        - {name: ETCDCTL_ENDPOINTS, value: {{endpoint}} }
            {{(rootSecret is null ? "" : Credentials(rootSecret))}}
            """;

    static string Credentials(string secret) =>
        $$"""
                        - {name: ETCDCTL_USER, value: root}
                        - name: ETCDCTL_PASSWORD
                          valueFrom: {secretKeyRef: {name: {{secret}}, key: etcd-root-password} }
            """;
}
