// Embeds the dashboard's files in the executable. Swift's own embedding compiles far more slowly.
#include "cdashboard.h"

#include <stddef.h>
#include <string.h>

#pragma clang diagnostic ignored "-Wc23-extensions"

static const struct {
  const char *name;
  const unsigned char *text;
} assets[] = {
  {"index.html", (const unsigned char[]){
#embed "Assets/index.html" suffix(, 0)
  }},
  {"style.css", (const unsigned char[]){
#embed "Assets/style.css" suffix(, 0)
  }},
  {"charts.css", (const unsigned char[]){
#embed "Assets/charts.css" suffix(, 0)
  }},
  {"charts.js", (const unsigned char[]){
#embed "Assets/charts.js" suffix(, 0)
  }},
  {"icon.svg", (const unsigned char[]){
#embed "Assets/icon.svg" suffix(, 0)
  }},
  {"app.js", (const unsigned char[]){
#embed "Assets/app.js" suffix(, 0)
  }},
  {"dom.js", (const unsigned char[]){
#embed "Assets/dom.js" suffix(, 0)
  }},
  {"rpc.js", (const unsigned char[]){
#embed "Assets/rpc.js" suffix(, 0)
  }},
  {"widgets.js", (const unsigned char[]){
#embed "Assets/widgets.js" suffix(, 0)
  }},
  {"report.js", (const unsigned char[]){
#embed "Assets/report.js" suffix(, 0)
  }},
  {"simulate.js", (const unsigned char[]){
#embed "Assets/simulate.js" suffix(, 0)
  }},
  {"explore.js", (const unsigned char[]){
#embed "Assets/explore.js" suffix(, 0)
  }},
  {"scenarios.js", (const unsigned char[]){
#embed "Assets/scenarios.js" suffix(, 0)
  }},
  {"timeline.js", (const unsigned char[]){
#embed "Assets/timeline.js" suffix(, 0)
  }},
  {"timeline-model.js", (const unsigned char[]){
#embed "Assets/timeline-model.js" suffix(, 0)
  }},
  {"timeline-canvas.js", (const unsigned char[]){
#embed "Assets/timeline-canvas.js" suffix(, 0)
  }},
  {"timeline.css", (const unsigned char[]){
#embed "Assets/timeline.css" suffix(, 0)
  }},
  {"watch.js", (const unsigned char[]){
#embed "Assets/watch.js" suffix(, 0)
  }},
  {"grafana.json", (const unsigned char[]){
#embed "Assets/grafana.json" suffix(, 0)
  }},
  {"alerts.yml", (const unsigned char[]){
#embed "Assets/alerts.yml" suffix(, 0)
  }},
};

const char *witan_asset(const char *name) {
  for (size_t index = 0; index < sizeof assets / sizeof *assets; index++) {
    if (strcmp(assets[index].name, name) == 0) return (const char *)assets[index].text;
  }
  return NULL;
}
