#include "common/inf-gpu-offer.h"

#include <string.h>

#define GIB ((guint64)1 << 30)

static void
test_mixed_cards (void)
{
  InfGpuOffer offer = { 0 };

  inf_gpu_offer_add (&offer, "Small", 4 * GIB, TRUE);
  inf_gpu_offer_add (&offer, "Big", 24 * GIB, FALSE);
  g_assert_cmpuint (inf_gpu_offer_count (&offer, 4 * GIB), ==, 2);
  g_assert_cmpuint (inf_gpu_offer_count (&offer, 5 * GIB), ==, 1);
  g_assert_cmpuint (inf_gpu_offer_count_free (&offer, 0), ==, 1);
  g_assert_cmpuint (inf_gpu_offer_count_free (&offer, 5 * GIB), ==, 0);
  g_autofree char *model = inf_gpu_offer_describe_model (&offer);
  g_assert_cmpstr (model, ==, "Big or smaller");
}

static void
test_hostile_bytes (void)
{
  const guint8 quoted[] = "\1\377\0\4\0T4'; rm -rf ~";
  guint8 data[2 * INF_GPU_OFFER_MAX_SIZE_BYTES];
  InfGpuOffer offer = inf_gpu_offer_from_bytes (quoted, sizeof quoted);

  g_assert_cmpstr (offer.model, ==, "T4");
  g_assert_cmpuint (offer.free_mask, ==, 1);
  g_assert_cmpuint (inf_gpu_offer_from_bytes (quoted, 4).n_cards, ==, 0);
  g_assert_cmpuint (inf_gpu_offer_from_bytes (NULL, 0).n_cards, ==, 0);
  memset (data, 'x', sizeof data);
  g_assert_cmpuint (inf_gpu_offer_from_bytes (data, sizeof data).n_cards, ==, 0);
  data[0] = INF_GPU_MAX_CARDS;
  offer = inf_gpu_offer_from_bytes (data, sizeof data);
  g_assert_cmpuint (strlen (offer.model), ==, INF_GPU_OFFER_MODEL_MAX_BYTES);
}

static void
test_types (void)
{
  g_assert_true (inf_gpu_model_is_of_type ("NVIDIA GeForce RTX 3060", "rtx_3060"));
  g_assert_true (inf_gpu_model_is_of_type ("NVIDIA A100-SXM4-40GB", "a100"));
  g_assert_false (inf_gpu_model_is_of_type ("NVIDIA A100-SXM4-40GB", "a10"));
  g_assert_false (inf_gpu_model_is_of_type ("Tesla T4", "-"));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/gpu-offer/mixed-cards", test_mixed_cards);
  g_test_add_func ("/gpu-offer/hostile-bytes", test_hostile_bytes);
  g_test_add_func ("/gpu-offer/types", test_types);
  return g_test_run ();
}
