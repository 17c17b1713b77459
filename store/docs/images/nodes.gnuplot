# The source of nodes.svg. `make pictures` sets "etcd" and "store" to files with nodes and a write p99 in ms per line.
set terminal svg size 860,340 font "Helvetica,13" background "white"
set title "Write p99 under the modeled load of a Kubernetes cluster (3 members on 2 cores; lower is better)"
set border 3
set logscale y
set xrange [0:*]
set yrange [10:100000]
set offsets 0, graph 0.05, 0, 0
set xlabel "Nodes (thousands)"
set xtics nomirror
set ytics nomirror scale 1, 0 ("10 ms" 10, "100 ms" 100, "1 s" 1000, "10 s" 10000, "100 s" 100000)
set key bottom right reverse Left samplen 3
set arrow from graph 0, first 1000 to graph 1, first 1000 nohead dashtype 2 linecolor "#57606a"
set label "Limit for a sustained load" at graph 0.99, first 1000 right offset 0, 0.8 textcolor "#57606a"
plot etcd using ($1 / 1000):2 with linespoints title "etcd" linewidth 2 pointtype 7 linecolor "#8c959f", \
    store using ($1 / 1000):2 with linespoints title "StoreCluster" linewidth 2 pointtype 7 linecolor "#0969da"
